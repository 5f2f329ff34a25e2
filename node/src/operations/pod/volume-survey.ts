// Describes a waiting pod's volume for `binnacle recover`, in the same format as running members
// use (/binnacle/survey in restore/routes.ts), so that they can be compared.
import { formatId } from '../../foundation/base/index.ts';
import type { DiskSurvey } from '../../store/integrity/index.ts';
import type { Data } from './disk.ts';

export function describeVolume(survey: DiskSurvey, { generation, hasLeft }: Data): object {
  const { memberId, clusterId, members, dataDir: _, ...rest } = survey;
  return {
    ...rest,
    memberId: formatId(memberId),
    clusterId: formatId(clusterId),
    hasLeader: false,
    members: members.map(({ id, name, isLearner }) => ({ id: formatId(id), name, isLearner })),
    isLearner: members.some(({ id, isLearner }) => id === memberId && isLearner),
    generation,
    hasLeft,
  };
}

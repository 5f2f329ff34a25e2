// Describes a waiting pod's volume for `binnacle recover`, in the same format as running members
// use (/binnacle/survey in restore/routes.ts), so that they can be compared.
import { formatId, type Logger, type World } from '../base/index.ts';
import { surveyDisk } from '../server/index.ts';
import type { DiskState } from './disk.ts';

/** @throws Error if the data is corrupt or being replaced */
export async function surveyVolume(
  tools: { readonly world: World; readonly logger: Logger },
  dataDir: string,
  { generation, hasLeft }: Extract<DiskState, { kind: 'data' }>,
): Promise<object> {
  const { memberId, clusterId, members, dataDir: _, ...rest } = await surveyDisk(tools, dataDir);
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

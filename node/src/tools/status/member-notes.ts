// Lists the members as notes in the JSON output, so that scripts see them even in a healthy
// cluster.
import { formatId, sizeText } from '../../foundation/base/index.ts';
import type { StatusResult } from '../../foundation/client/index.ts';
import type { StatusResponse } from '../../foundation/wire/gen/rpc.ts';
import type { Observation } from './observation.ts';
import type { Finding } from './finding.ts';

export type RaftRole = 'leader' | 'follower' | 'learner' | 'no leader';

export interface MemberNote extends Finding {
  readonly member: {
    readonly id: string;
    readonly name: string;
    readonly endpoint: string;
    readonly role: RaftRole;
    readonly version: string;
    readonly binnacleVersion: string | undefined;
    readonly revision: number;
    readonly dbSize: number;
  };
}

/** Covers the reachable members. The others are reported as findings. */
export function memberNotes({ endpoints, members }: Observation): MemberNote[] {
  return endpoints.flatMap(({ endpoint, status, binnacleVersion }) => {
    if (status === undefined) return [];
    const { header, version, dbSize } = status;
    const id = formatId(header.memberId);
    const name = members.find((one) => one.id === header.memberId)?.name || id;
    const role = roleOf(status);
    const { revision } = header;
    return {
      severity: 'note',
      what: `${name} is reachable: ${role}, revision ${revision}, ${sizeText(dbSize)}`,
      advice: 'no action needed',
      member: { id, name, endpoint, role, version, binnacleVersion, revision, dbSize },
    };
  });
}

export function roleOf({ isLearner, leader, header }: StatusResult | StatusResponse): RaftRole {
  if (isLearner) return 'learner';
  if (leader === 0n) return 'no leader';
  return leader === header?.memberId ? 'leader' : 'follower';
}

// Test fixtures for the startup decision.
import type { ClusterMember } from '../../../store/apply/index.ts';
import { decide } from '../decide.ts';
import type { DiskState } from '../disk.ts';
import type { ClusterRecord } from '../../kubernetes/index.ts';
import type {
  Decision,
  MembershipResponse,
  PeerReport,
  PeerState,
  Situation,
} from '../situation.ts';

export const CLUSTER = 0xc1n;
export const OTHER_CLUSTER = 0xc2n;

export const member = (ordinal: number, more: Partial<ClusterMember> = {}): ClusterMember => ({
  id: BigInt(0x10 + ordinal),
  name: `b-${ordinal}`,
  peerUrls: [`http://host-${ordinal}:2380`],
  clientUrls: [],
  isLearner: false,
  ...more,
});
export const MEMBERS = [member(0), member(1), member(2)];

export const response = (more: Partial<MembershipResponse> = {}): MembershipResponse => ({
  clusterId: CLUSTER,
  generation: 1,
  members: MEMBERS,
  isConfirmed: true,
  isRemoved: false,
  leader: 0x10n,
  commitIndex: 9,
  appliedIndex: 9,
  ...more,
});
export const running = (more: Partial<MembershipResponse> = {}): PeerState => ({
  kind: 'running',
  response: response(more),
});
export const EMPTY: PeerState = { kind: 'empty' };
export const HOLDING: PeerState = { kind: 'holding' };
export const SILENT: PeerState = { kind: 'unreachable', reason: 'ECONNREFUSED' };
export const peers = (...states: PeerState[]): PeerReport[] =>
  states.map((state, i) => ({ name: `peer-${i}`, state }));

export const record = (more: Partial<ClusterRecord> = {}): ClusterRecord => ({
  version: 1,
  state: 'founded',
  clusterId: CLUSTER,
  token: 't',
  founder: 'b-0',
  generation: 1,
  foundedAt: '2026-01-01T00:00:00Z',
  order: null,
  givenUp: [],
  ...more,
});
export const data = (more: Partial<Extract<DiskState, { kind: 'data' }>> = {}): DiskState => ({
  kind: 'data',
  memberId: 0x10n,
  clusterId: CLUSTER,
  generation: 1,
  hasLeft: false,
  ...more,
});

/** By default: ordinal 0 of three, all volumes empty, no ConfigMap, after a long wait. */
export const situation = (more: Partial<Situation> = {}): Situation => ({
  name: `b-${more.ordinal ?? 0}`,
  ordinal: 0,
  host: `host-${more.ordinal ?? 0}`,
  replicas: 3,
  record: undefined,
  disk: { kind: 'empty' },
  peers: peers(EMPTY, EMPTY),
  waitedMs: 60_000,
  ...more,
});

/** With and without a ConfigMap, with and without data, and every state of the two peers. */
export function everySituation(): Situation[] {
  const states = [EMPTY, HOLDING, SILENT, running()];
  return [undefined, record()].flatMap((known) =>
    [{ kind: 'empty' } as const, data()].flatMap((disk) =>
      states.flatMap((a) =>
        states.map((b) => situation({ record: known, disk, peers: peers(a, b) })),
      ),
    ),
  );
}

export const codeOf = (decision: Decision): string =>
  'code' in decision ? `${decision.kind} ${decision.code}` : decision.kind;
export const decided = (more: Partial<Situation>): string => codeOf(decide(situation(more)));

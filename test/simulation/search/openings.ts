// The starting points of the searches.
import { MessageType } from '../../../node/src/foundation/wire/gen/raft.ts';
import type { Opening } from './case.ts';
import type { Change } from './entries.ts';
import type { Step } from './graph.ts';

const messages = ({ event }: Step): boolean => event.kind === 'receive';
const appends = ({ event }: Step): boolean =>
  event.kind === 'receive' && event.message.type === MessageType.MsgApp;
const secondDisk = ({ id, event }: Step): boolean => id === 2 && event.kind === 'sync';
const to = (member: number) => (step: Step) => step.id === member && step.from !== 0;

/** Member 1 makes these changes. Its heartbeat then reaches an added member. */
export const changing = (...changes: Change[]): Opening =>
  changes.flatMap((change): Opening => [
    [1, { kind: 'change', change }],
    [1, { kind: 'tick' }],
  ]);

/** Member 1 leads term 2. */
export const LED: Opening = [[1, { kind: 'campaign' }]];
/** Members 1 and 3 have different entries at the same index, as in figure 8 of the Raft paper. */
export const FORKED: Opening = [
  ...LED,
  [1, { kind: 'writeLarge', value: 9 }, messages],
  [3, { kind: 'campaign' }, appends],
];
/** Member 3 lacks an entry that has left the leader's memory. */
export const COMPACTED: Opening = [
  ...LED,
  [1, { kind: 'write', value: 9 }, to(3)],
  [1, { kind: 'compact' }],
];
/** Member 3 leads term 3, and member 1 has not noticed. */
export const DEPOSED: Opening = [...LED, [3, { kind: 'campaign' }, to(1)]];
/** In addition, member 1 has an entry that the new leader will replace. */
export const OVERTAKEN: Opening = [
  ...LED,
  [1, { kind: 'write', value: 9 }, messages],
  [3, { kind: 'campaign' }, to(1)],
];
/** Member 2 is about to repeat a proposal that the leader has not confirmed. */
export const FORWARDED: Opening = [
  ...LED,
  [2, { kind: 'write', value: 9 }, messages],
  [2, { kind: 'tick' }],
  [2, { kind: 'tick' }],
];
/** The disk of member 2 hangs in the sync of an entry that member 3 has not received. */
export const HUNG: Opening = [
  ...LED,
  [1, { kind: 'write', value: 9 }, (step) => step.id === 3 || secondDisk(step)],
  [2, { kind: 'tick' }],
  [2, { kind: 'tick' }],
];
/** Member 2 has applied more than fits in its next write. */
export const BACKLOG: Opening = [
  ...LED,
  ...[5, 6, 7, 8, 9].map((value) => [1, { kind: 'writeLarge', value }, secondDisk] as const),
];
export const BACKED_UP: Opening = [
  ...LED,
  ...[1, 2, 3].map((id) => [id, { kind: 'backUp' }] as const),
];
/** All have seen member 2 beyond its backup. It has since helped to commit an entry that 3 lacks. */
export const OUTGROWN: Opening = [
  ...BACKED_UP,
  [1, { kind: 'write', value: 8 }],
  [1, { kind: 'tick' }],
  [2, { kind: 'announce' }],
  [1, { kind: 'write', value: 9 }, to(3)],
];
/** In addition, member 2 has started from that backup, and has stopped waiting for its peers. */
export const TIMED_OUT: Opening = [
  ...OUTGROWN,
  [2, { kind: 'rollBack' }, ({ event }) => event.kind === 'query'],
  [2, { kind: 'tick' }],
  [2, { kind: 'tick' }],
];
export const WITH_LEARNER: Opening = [...LED, ...changing(['learner', 4])];
/** Member 4 has been promoted. */
export const PROMOTED: Opening = [...WITH_LEARNER, [1, { kind: 'change', change: ['voter', 4] }]];

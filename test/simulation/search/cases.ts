// Where the searches start, and their bounds.
import { MessageType } from '../../../node/src/wire/gen/raft.ts';
import type { Step } from './graph.ts';
import type { Bounds, Opening } from './search.ts';

const messages = ({ event }: Step): boolean => event.kind === 'receive';
const appends = ({ event }: Step): boolean =>
  event.kind === 'receive' && event.message.type === MessageType.MsgApp;
const secondDisk = ({ at, event }: Step): boolean => at === 1 && event.kind === 'sync';

/** Member 1 leads term 2. */
const LED: Opening = [[0, { kind: 'campaign' }]];
/** Members 1 and 3 have different entries at index 3, as in figure 8 of the Raft paper. */
const FORKED: Opening = [
  ...LED,
  [0, { kind: 'proposeLarge', value: 9 }, messages],
  [2, { kind: 'campaign' }, appends],
];
/** Member 3 lacks an entry that has left the leader's memory. */
const COMPACTED: Opening = [
  ...LED,
  [0, { kind: 'propose', value: 9 }, ({ at }) => at === 2],
  [0, { kind: 'compact' }],
];
/** Member 3 leads term 3, and member 1 has not noticed. */
const DEPOSED: Opening = [...LED, [2, { kind: 'campaign' }, ({ at }) => at === 0]];
/** Member 2 is about to repeat a proposal that the leader has not confirmed. */
const FORWARDED: Opening = [
  ...LED,
  [1, { kind: 'propose', value: 9 }, messages],
  [1, { kind: 'tick' }],
  [1, { kind: 'tick' }],
];

/** The disk of member 2 hangs in the sync of an entry that member 3 has not received. */
const HUNG: Opening = [
  ...LED,
  [0, { kind: 'propose', value: 9 }, (step) => step.at === 2 || secondDisk(step)],
  [1, { kind: 'tick' }],
  [1, { kind: 'tick' }],
];
/** Member 2 has applied more than fits in its next write. */
const BACKLOG: Opening = [
  ...LED,
  ...[5, 6, 7, 8, 9].map((value) => [0, { kind: 'proposeLarge', value }, secondDisk] as const),
];

export const CASES: Readonly<Record<string, readonly [Opening, Bounds]>> = {
  votes: [[], { campaign: 2, crash: 1 }],
  rivals: [[], { campaign: 2, repeat: 1 }],
  'pre-votes': [LED, { suspect: 2, tick: 1, delay: 1 }],
  writes: [LED, { propose: 1, crash: 1, delay: 1, repeat: 1 }],
  overwrites: [LED, { propose: 1, campaign: 1, delay: 1 }],
  crashes: [LED, { propose: 1, campaign: 1, crash: 1 }],
  forks: [FORKED, { campaign: 2, delay: 1 }],
  snapshots: [COMPACTED, { propose: 1, crash: 1, delay: 1 }],
  'late-snapshots': [COMPACTED, { propose: 1, campaign: 1, repeat: 1 }],
  backlog: [BACKLOG, { propose: 1, crash: 1, delay: 1 }],
  compaction: [HUNG, { propose: 1, compact: 1, delay: 1 }],
  receipts: [HUNG, { propose: 1, tick: 1, crash: 1 }],
  reads: [LED, { read: 1, propose: 1, campaign: 1 }],
  'stale-reads': [DEPOSED, { read: 2, delay: 1, repeat: 1 }],
  forwarding: [FORWARDED, { propose: 1, tick: 1, repeat: 1 }],
  removals: [LED, { remove: 2, campaign: 1 }],
};

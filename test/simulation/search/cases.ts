// The searches, and their bounds.
import type { Case } from './case.ts';
import {
  BACKED_UP,
  BACKLOG,
  COMPACTED,
  DEPOSED,
  FORKED,
  FORWARDED,
  HUNG,
  LED,
  OUTGROWN,
  OVERTAKEN,
  PROMOTED,
  TIMED_OUT,
  WITH_LEARNER,
  changing,
} from './openings.ts';

const THREE = { size: 3, initialSize: 3, opening: LED };
const DEFERRING = { ...THREE, defers: true };
const STRICT = { ...DEFERRING, check: 'strict', opening: BACKED_UP } as const;
/** Member 4 replaces member 3. */
const REPLACING = {
  ...DEFERRING,
  size: 4,
  opening: WITH_LEARNER,
  changes: [
    ['voter', 4],
    ['remove', 3],
  ],
} as const;
const REMOVALS = [1, 2, 3].map((id) => ['remove', id] as const);

const REPLICATION: Record<string, Case> = {
  votes: { ...THREE, opening: [], anywhere: { campaign: 2, crash: 1 } },
  rivals: { ...THREE, opening: [], anywhere: { campaign: 2, repeat: 1 } },
  elections: {
    ...DEFERRING,
    isLong: true,
    opening: [],
    anywhere: { campaign: 2, crash: 1, delay: 1 },
  },
  'pre-votes': { ...THREE, anywhere: { suspect: 2, tick: 1, delay: 1 } },
  'cut-pre-votes': {
    ...DEFERRING,
    anywhere: { suspect: 2, delay: 1 },
    atRest: { write: 1, cut: 1 },
    on: { write: [1] },
  },
  two: {
    ...DEFERRING,
    isLong: true,
    size: 2,
    initialSize: 2,
    anywhere: { write: 1, campaign: 1, crash: 1, delay: 1 },
    atRest: { read: 1 },
  },
  writes: { ...THREE, anywhere: { write: 1, crash: 1, delay: 1, repeat: 1 } },
  overwrites: { ...THREE, anywhere: { write: 1, campaign: 1, delay: 1 } },
  crashes: { ...THREE, anywhere: { write: 1, campaign: 1, crash: 1 } },
  forks: { ...THREE, opening: FORKED, anywhere: { campaign: 2, delay: 1 } },
  snapshots: { ...THREE, opening: COMPACTED, anywhere: { write: 1, crash: 1, delay: 1 } },
  'late-snapshots': {
    ...THREE,
    opening: COMPACTED,
    anywhere: { write: 1, campaign: 1, repeat: 1 },
  },
};

const DISKS: Record<string, Case> = {
  backlog: { ...THREE, opening: BACKLOG, anywhere: { write: 1, crash: 1, delay: 1 } },
  compaction: { ...THREE, opening: HUNG, anywhere: { write: 1, compact: 1, delay: 1 } },
  receipts: { ...THREE, isLong: true, opening: HUNG, anywhere: { write: 1, tick: 1, crash: 1 } },
  'database-ahead': {
    ...DEFERRING,
    isLong: true,
    anywhere: { delay: 1, crash: 1 },
    atRest: { write: 1, campaign: 1, cut: 2 },
    on: { write: [1], campaign: [3] },
  },
  'database-forked': {
    ...DEFERRING,
    isLong: true,
    opening: OVERTAKEN,
    cutOff: 1,
    anywhere: { delay: 1, crash: 1 },
    atRest: { cut: 1, tick: 1, write: 1, campaign: 1 },
    on: { write: [3], tick: [3] },
  },
  torn: {
    ...DEFERRING,
    isLong: true,
    anywhere: { crash: 1, cut: 1 },
    atRest: { write: 1, campaign: 2 },
    on: { write: [1] },
  },
};

const REQUESTS: Record<string, Case> = {
  reads: { ...THREE, anywhere: { read: 1, write: 1, campaign: 1 } },
  'cut-reads': {
    ...DEFERRING,
    anywhere: { read: 1, delay: 1 },
    atRest: { read: 1, campaign: 1, cut: 2 },
    on: { campaign: [3] },
  },
  'stale-reads': { ...THREE, opening: DEPOSED, anywhere: { read: 2, delay: 1, repeat: 1 } },
  'deposed-reads': {
    ...DEFERRING,
    isLong: true,
    opening: DEPOSED,
    cutOff: 1,
    anywhere: { read: 2, delay: 2, repeat: 1, cut: 1 },
    atRest: { write: 1 },
    on: { write: [3] },
  },
  'learner-reads': { ...REPLACING, anywhere: { read: 1 }, atRest: { campaign: 1, cut: 2 } },
  forwarding: { ...THREE, opening: FORWARDED, anywhere: { write: 1, tick: 1, repeat: 1 } },
  fenced: {
    ...DEFERRING,
    anywhere: { campaign: 1, delay: 1, repeat: 1 },
    atRest: { write: 1 },
    on: { write: [1, 2] },
  },
  'fenced-reelection': {
    ...DEFERRING,
    isLong: true,
    anywhere: { delay: 1, repeat: 1 },
    atRest: { write: 1, campaign: 2 },
    on: { write: [2] },
  },
  'fenced-restart': {
    ...DEFERRING,
    anywhere: { crash: 1, repeat: 1 },
    atRest: { write: 2, tick: 1 },
    on: { write: [2], tick: [1] },
  },
  'fenced-snapshot': {
    ...DEFERRING,
    anywhere: { cut: 1 },
    atRest: { write: 1, compact: 1, campaign: 1, cut: 1, tick: 1 },
  },
};

const MEMBERSHIP: Record<string, Case> = {
  removals: { ...THREE, changes: REMOVALS, anywhere: { change: 2, campaign: 1 } },
  shrink: {
    ...DEFERRING,
    changes: REMOVALS,
    anywhere: { crash: 1, cut: 1 },
    atRest: { change: 2, campaign: 1 },
  },
  grow: {
    ...DEFERRING,
    isLong: true,
    initialSize: 1,
    changes: [
      ['learner', 2],
      ['voter', 2],
      ['voter', 3],
    ],
    anywhere: { crash: 1 },
    atRest: { change: 3, campaign: 1, cut: 1, read: 1 },
  },
  'replace-torn': {
    ...REPLACING,
    opening: PROMOTED,
    anywhere: { crash: 1, cut: 1 },
    atRest: { change: 1, campaign: 1, write: 1 },
    on: { write: [1], crash: [2], campaign: [2, 3] },
  },
  'replace-slow-apply': {
    ...REPLACING,
    isLong: true,
    anywhere: { delay: 1 },
    atRest: { change: 2, campaign: 1, cut: 1, write: 1 },
    on: { write: [1], campaign: [2, 3] },
  },
  'snapshot-members': {
    ...REPLACING,
    isLong: true,
    anywhere: { crash: 1 },
    atRest: { change: 2, compact: 1, tick: 1, campaign: 1, cut: 2 },
    on: { compact: [1], tick: [1], crash: [2], campaign: [2] },
  },
};

/** Member 1 was once the only voter, and member 2 leads. */
const GROWN = {
  ...DEFERRING,
  size: 2,
  initialSize: 1,
  splitsAppends: true,
  opening: [...LED, ...changing(['voter', 2]), [2, { kind: 'campaign' }]],
  anywhere: { crash: 1, cut: 1 },
  atRest: { wipe: 1, tick: 1, campaign: 2 },
} as const;

const WIPED = {
  ...STRICT,
  opening: LED,
  anywhere: { crash: 1 },
  atRest: { wipe: 1, write: 1, campaign: 1, cut: 2 },
};

const LOST_STATE: Record<string, Case> = {
  'rollback-entries': {
    ...STRICT,
    isLong: true,
    anywhere: { rollBack: 1, delay: 2 },
    atRest: { write: 1, campaign: 1 },
    on: { write: [1], rollBack: [2], campaign: [3] },
  },
  'rollback-votes': {
    ...STRICT,
    isLong: true,
    anywhere: { rollBack: 1, delay: 1 },
    atRest: { campaign: 2, cut: 2 },
  },
  'rollback-restart': {
    ...STRICT,
    isLong: true,
    anywhere: { crash: 1 },
    atRest: { rollBack: 1, write: 1, campaign: 1, cut: 2 },
    on: { write: [1] },
  },
  'rollback-reads': {
    ...STRICT,
    anywhere: { rollBack: 1 },
    atRest: { read: 1, tick: 1, campaign: 1, cut: 2 },
    on: { rollBack: [2], campaign: [2, 3], tick: [1] },
  },
  'wipe-restart': { ...WIPED, on: { write: [1], wipe: [2], crash: [2], campaign: [2, 3] } },
  'wipe-any': { ...WIPED, isLong: true, on: { write: [1] } },
  'rollback-members': {
    ...REPLACING,
    isLong: true,
    check: 'strict',
    opening: [...WITH_LEARNER, [2, { kind: 'backUp' }]],
    anywhere: {},
    atRest: { rollBack: 1, change: 2, campaign: 1, cut: 2 },
    on: { rollBack: [2], campaign: [2, 3] },
  },
  'wipe-growing': {
    ...GROWN,
    isLong: true,
    size: 3,
    check: 'strict',
    changes: [['voter', 3]],
    anywhere: { cut: 1 },
    atRest: { wipe: 1, change: 1, tick: 1, campaign: 1, crash: 1 },
  },
  'wipe-grown': { ...GROWN, check: 'strict' },
  'wipe-grown-unchecked': { ...GROWN, on: { wipe: [1] } },
  'wipe-shrunk-unchecked': {
    ...DEFERRING,
    size: 4,
    initialSize: 4,
    splitsAppends: true,
    opening: [...LED, ...changing(['remove', 4]), [3, { kind: 'campaign' }]],
    anywhere: { crash: 1, campaign: 1 },
    atRest: { wipe: 1, tick: 1, campaign: 1 },
    on: { wipe: [2], crash: [2], tick: [3], campaign: [1, 2] },
  },
};

const DEFAULT = { ...DEFERRING, check: 'default' } as const;

/** With the default timeout, wherever a reachable peer has the evidence. */
const DEFAULT_TIMEOUT: Record<string, Case> = {
  'default-wipe': {
    ...WIPED,
    ...DEFAULT,
    isLong: true,
    atRest: { ...WIPED.atRest, tick: 2 },
    on: { write: [1], wipe: [2], crash: [2], tick: [2], campaign: [3] },
  },
  'default-rollback': {
    ...DEFAULT,
    opening: OUTGROWN,
    cutOff: 1,
    anywhere: { crash: 1, campaign: 1 },
    atRest: { rollBack: 1, tick: 3, campaign: 1 },
    on: { rollBack: [2], tick: [2], crash: [2, 3], campaign: [2, 3] },
  },
  'default-late-peer': {
    ...DEFAULT,
    opening: TIMED_OUT,
    anywhere: { crash: 1, campaign: 2 },
    atRest: { cut: 1 },
    on: { crash: [2], campaign: [2, 3] },
  },
  // No intact disk may ever be taken for a stale one.
  'default-intact': {
    ...DEFAULT,
    opening: FORKED,
    anywhere: { announce: 1, crash: 1 },
    atRest: { campaign: 1 },
  },
  'default-intact-writes': {
    ...DEFAULT,
    isLong: true,
    opening: FORKED,
    anywhere: { announce: 1, crash: 1 },
    atRest: { campaign: 1, write: 1, tick: 1 },
  },
  'default-intact-snapshot': {
    ...DEFAULT,
    isLong: true,
    opening: COMPACTED,
    anywhere: { announce: 1, crash: 1 },
    atRest: { write: 1, campaign: 1 },
  },
};

export const CASES: Readonly<Record<string, Case>> = {
  ...REPLICATION,
  ...DISKS,
  ...REQUESTS,
  ...MEMBERSHIP,
  ...LOST_STATE,
  ...DEFAULT_TIMEOUT,
};

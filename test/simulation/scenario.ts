// The complete input of a run, as plain data that can be generated from a seed, saved and shrunk.
import { z } from 'zod';

const count = z.int().min(0);
const milliseconds = z.number().min(0);

const faultKinds = [
  'partition',
  'cut',
  'cutOneWay',
  'cutClients',
  'flap',
  'reset',
  'outage',
  'slowNetwork',
  'kill',
  'power',
  'crashAt',
  'pause',
  'clockJump',
  'fsyncError',
  'writeError',
  'diskFull',
  'stall',
  'stallLog',
  'corrupt',
  'rot',
  'silentRot',
  'slowDisk',
  'wipe',
  'rollback',
  'spoilCheckpoint',
  'addMember',
  'addLearner',
  'removeMember',
  'replaceMember',
  'moveLeader',
  'defragment',
  'interruptSnapshots',
  'restore',
] as const;

export type FaultKind = (typeof faultKinds)[number];

const plannedFault = z.strictObject({
  kind: z.enum(faultKinds),
  atMs: milliseconds,
  /**
   * The target machine. Roles are resolved when the fault fires. Default: chosen at random between
   * the leader and the others.
   */
  target: z.union([z.enum(['leader', 'follower', 'any', 'all']), count]).optional(),
  /** How long the fault lasts or the machine stays down. */
  durationMs: milliseconds.optional(),
  /**
   * Depends on the fault: disk operations until the crash, milliseconds of a clock jump, or
   * writes to each side of a partition.
   */
  count: z.int().optional(),
  again: count.optional(),
  /** What is corrupted and how, or how a crash ends the process. */
  where: z.enum(['wal', 'db', 'snap']).optional(),
  how: z.string().optional(),
});

export type PlannedFault = z.infer<typeof plannedFault>;

const diskRates = z.strictObject({
  latencyMs: milliseconds,
  syncLatencyMs: milliseconds,
  /** One in this many operations is slow; 0 for none. */
  slowOneIn: count,
  slowMs: milliseconds,
});

const networkRates = z.strictObject({
  latencyMs: milliseconds,
  jitterMs: milliseconds,
  /** One in this many peer messages is lost, duplicated or reordered; 0 for none. */
  lossOneIn: count,
  duplicateOneIn: count,
  reorderOneIn: count,
});

const clientCounts = z.strictObject({
  kv: count,
  txn: count,
  serial: count,
  watch: count,
  lease: count,
  lock: count,
  compact: count,
  maintenance: count,
  /** Average time between a client's operations. */
  pauseMs: milliseconds,
  /** The number of keys shared by all clients. */
  keys: z.int().min(1),
});

const archivePlan = z.strictObject({
  archivers: z.int().min(1),
  intervalMs: milliseconds,
  baseEntries: count,
  mergeCount: z.int().min(2),
  windowMs: milliseconds.exactOptional(),
  holdMs: milliseconds.exactOptional(),
  /** One in so many requests to the bucket fails; 0: none, and the archivers do not fail either. */
  faultOneIn: count,
});

/** Those that are absent have their production value. */
const limits = z.strictObject({
  appendBytes: z.int().min(1).exactOptional(),
  windowSlots: z.int().min(1).exactOptional(),
  writeBytes: z.int().min(1).exactOptional(),
  applyBytes: z.int().min(1).exactOptional(),
  backlogBytes: z.int().min(1).exactOptional(),
  /** From this size, a lagging follower gets entries from the log files instead of a snapshot. */
  largeDatabaseBytes: z.int().min(1).exactOptional(),
});

export const scenarioSchema = z.strictObject({
  seed: z.int().min(0).max(0xffff_ffff),
  profile: z.string(),
  /** The initial voters. */
  members: z.int().min(1).max(7),
  /** This many spare machines join as learners before the faults begin, and are never promoted. */
  learners: count.optional(),
  /** Extra machines for new members. */
  spareHosts: z.int().min(0).max(4),
  /** Faults are injected for this long. Afterwards the cluster must recover. */
  faultMs: milliseconds,
  calmMs: milliseconds,
  /** Clients pause at least this long once the faults have ended, which saves most of that time. */
  calmPauseMs: milliseconds.optional(),
  clients: clientCounts,
  network: networkRates,
  disk: diskRates,
  clockDriftPpm: milliseconds,
  /** Server flags by machine index, which allows mixed configurations. */
  flags: z.array(z.record(z.string(), z.string())),
  /** The version that each machine's member reports. Default: etcd's. */
  versions: z.array(z.string()),
  faults: z.array(plannedFault),
  /** The database size from which members keep an index checkpoint. Default: the server's. */
  checkpointFromBytes: z.int().min(1).optional(),
  limits: limits.optional(),
  /** Absent: continuous archiving is off. */
  archive: archivePlan.optional(),
  /** Runs the faults, writer and checks of `history/` instead of `faults` and `clients`. */
  forksHistory: z.boolean().optional(),
  /** Runs this case of `search/cases.ts` instead of everything else. */
  search: z.string().optional(),
});

export type Scenario = z.infer<typeof scenarioSchema>;
export type ArchivePlan = z.infer<typeof archivePlan>;
export type ClientCounts = z.infer<typeof clientCounts>;
export type NetworkRates = z.infer<typeof networkRates>;
export type DiskRates = z.infer<typeof diskRates>;

export const FAULT_KINDS: readonly FaultKind[] = faultKinds;

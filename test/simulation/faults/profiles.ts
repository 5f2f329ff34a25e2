// Profiles turn a seed into a scenario: the cluster size, the clients and the mix of faults.
import type { ArchivePlan, ClientCounts, FaultKind, PlannedFault, Scenario } from '../scenario.ts';
import { SimRandom } from '../world/random.ts';
import { planned } from './planned.ts';

/** The relative frequency of each kind of fault. */
type Weights = Partial<Record<FaultKind, number>>;

interface Profile {
  readonly name: string;
  /** What the profile is for. */
  readonly about: string;
  /** The relative frequency of this profile when none is requested. */
  readonly weight: number;
  readonly members: readonly number[];
  readonly spareHosts: number;
  readonly faults: Weights;
  /** Average true time between faults. */
  readonly faultEveryMs: number;
  /** The duration of the faults, and of the calm after them, if shorter than usual. */
  readonly phaseMs?: number;
  readonly clients?: Partial<ClientCounts>;
  readonly flags?: Readonly<Record<string, string>>;
  /** Flags that are set either on all members or on none. */
  readonly sharedFlags?: Readonly<Record<string, string>>;
  /** Replaces what the seed has chosen. */
  readonly fixed?: Partial<Scenario>;
  readonly lossy?: boolean;
  readonly archives?: boolean;
  readonly keepsCheckpoints?: boolean;
  readonly forksHistory?: boolean;
}

/** The stale-disk check never times out, so any fault may be injected while it runs. */
export const STRICT_VOUCHING = { 'vouch-timeout': '0s' } as const;

/** No member needs a snapshot. */
export const LONG_LOG = { 'snapshot-count': '10000', 'snapshot-catchup-entries': '5000' } as const;

const CRASHES: Weights = { kill: 4, power: 4, crashAt: 6 };
const NETWORK: Weights = {
  partition: 4,
  cut: 3,
  cutOneWay: 3,
  cutClients: 2,
  slowNetwork: 2,
  flap: 2,
  reset: 2,
};
const DUTIES: Weights = { moveLeader: 1, defragment: 1 };

export const PROFILES: readonly Profile[] = [
  {
    name: 'calm',
    about: 'no faults at all: what every client may expect',
    weight: 1,
    members: [1, 3],
    spareHosts: 0,
    faults: {},
    faultEveryMs: 1_000,
  },
  {
    name: 'network',
    about: 'partitions of all kinds, slow links, messages lost, doubled and reordered',
    weight: 3,
    members: [3, 3, 5],
    spareHosts: 0,
    faults: { ...NETWORK, moveLeader: 1 },
    faultEveryMs: 1_500,
    lossy: true,
  },
  {
    name: 'crash',
    about: 'killed processes, power failures, crashes at a disk operation and again in recovery',
    weight: 4,
    members: [3, 3, 5],
    spareHosts: 0,
    faults: { ...CRASHES, ...DUTIES },
    faultEveryMs: 1_500,
  },
  {
    name: 'single',
    about: 'one member alone, which crashes and loses power: nobody else remembers anything',
    weight: 2,
    members: [1],
    spareHosts: 0,
    faults: { ...CRASHES, fsyncError: 1, diskFull: 1, stall: 1, defragment: 2, pause: 1 },
    faultEveryMs: 1_500,
  },
  {
    name: 'disk',
    about: 'failed, full and stalled disks',
    weight: 2,
    members: [3],
    spareHosts: 0,
    faults: {
      fsyncError: 3,
      writeError: 2,
      diskFull: 2,
      stall: 3,
      stallLog: 4,
      moveLeader: 1,
      power: 2,
      crashAt: 2,
    },
    faultEveryMs: 2_000,
  },
  {
    name: 'slow-disk',
    about: 'a leader whose disk is slow or hangs, or slow disks everywhere',
    weight: 1,
    members: [3, 5],
    spareHosts: 0,
    faults: { slowDisk: 1 },
    faultEveryMs: 500,
    clients: { pauseMs: 60, lease: 0, lock: 0 },
  },
  {
    name: 'availability',
    about: 'one failure at a time, during which every request must complete within a bound',
    weight: 3,
    members: [3, 3, 5],
    spareHosts: 0,
    faults: { outage: 1 },
    faultEveryMs: 500,
    flags: { ...LONG_LOG, 'pre-vote': 'true' },
    clients: { pauseMs: 300, maintenance: 0 },
    fixed: {
      network: { latencyMs: 0.5, jitterMs: 1, lossOneIn: 0, duplicateOneIn: 0, reorderOneIn: 0 },
      disk: { latencyMs: 0.1, syncLatencyMs: 2, slowOneIn: 0, slowMs: 0 },
    },
  },
  {
    name: 'clock',
    about: 'pauses, clocks that jump and drift, leases',
    weight: 2,
    members: [3, 5],
    spareHosts: 0,
    faults: { pause: 5, clockJump: 4, stall: 3, kill: 1, moveLeader: 1, cut: 1 },
    faultEveryMs: 1_500,
    clients: { lease: 4, lock: 2 },
  },
  {
    name: 'snapshot',
    about: 'members that lag get snapshots, which break off and come again',
    weight: 2,
    members: [3, 5],
    spareHosts: 0,
    faults: { cut: 4, kill: 3, power: 2, interruptSnapshots: 3, crashAt: 3, defragment: 1 },
    faultEveryMs: 1_500,
    flags: { 'snapshot-count': '40', 'snapshot-catchup-entries': '5' },
    clients: { pauseMs: 15 },
  },
  {
    name: 'membership',
    about: 'members come and go while anything happens',
    weight: 3,
    members: [3, 3, 5],
    spareHosts: 2,
    faults: {
      addMember: 3,
      addLearner: 3,
      removeMember: 4,
      replaceMember: 2,
      moveLeader: 1,
      kill: 2,
      power: 1,
      cut: 2,
      partition: 2,
      pause: 1,
    },
    faultEveryMs: 1_500,
    flags: { 'snapshot-count': '60', 'snapshot-catchup-entries': '10' },
  },
  {
    name: 'amnesia',
    about: 'wiped disks and old copies of disks under the same member id',
    weight: 2,
    members: [3, 5],
    spareHosts: 0,
    faults: { rollback: 4, wipe: 3, kill: 2, cut: 2, partition: 2, pause: 1, moveLeader: 1 },
    faultEveryMs: 1_500,
    sharedFlags: STRICT_VOUCHING,
  },
  {
    name: 'corruption',
    about: 'bit flips, zeroed, torn and misdirected pages, lost directory entries',
    weight: 2,
    members: [3, 5],
    spareHosts: 0,
    faults: { corrupt: 5, kill: 1, power: 1, moveLeader: 1 },
    faultEveryMs: 3_000,
    flags: { 'feature-gates': 'InitialCorruptCheck=true' },
  },
  {
    name: 'checkpoint',
    about: 'restarts from index checkpoints, some of them stale, foreign or damaged',
    weight: 2,
    members: [1, 3],
    spareHosts: 0,
    faults: { ...CRASHES, spoilCheckpoint: 8, defragment: 2, diskFull: 1, writeError: 1, cut: 1 },
    faultEveryMs: 1_200,
    flags: { 'snapshot-count': '60', 'snapshot-catchup-entries': '10' },
    clients: { lease: 2 },
    keepsCheckpoints: true,
  },
  {
    name: 'restore',
    about: 'the whole cluster is lost and comes back from a snapshot, with its revisions moved on',
    weight: 1,
    members: [1, 3],
    spareHosts: 0,
    faults: { restore: 2, kill: 2, cut: 1 },
    faultEveryMs: 4_000,
  },
  {
    name: 'archive',
    about: 'continuous archiving with failing uploads and archivers, and restores from it',
    // Used only when requested by name.
    weight: 0,
    members: [1, 3, 3],
    spareHosts: 1,
    faults: {
      moveLeader: 2,
      kill: 2,
      power: 2,
      partition: 3,
      clockJump: 2,
      replaceMember: 1,
      restore: 1,
    },
    faultEveryMs: 2_000,
    flags: { 'snapshot-count': '60', 'snapshot-catchup-entries': '10' },
    clients: { lease: 2, watch: 0 },
    archives: true,
  },
  {
    name: 'rot',
    about: 'damaged databases on several members, while members crash, lag, join and leave',
    // Used only when requested by name.
    weight: 0,
    members: [2, 3, 3, 4, 5],
    spareHosts: 1,
    faults: {
      rot: 14,
      silentRot: 1,
      kill: 2,
      power: 1,
      cut: 2,
      pause: 1,
      ...DUTIES,
      addLearner: 1,
      removeMember: 1,
      interruptSnapshots: 1,
    },
    faultEveryMs: 400,
    phaseMs: 6_500,
    flags: {
      'data-check': 'true',
      'data-check-interval': '4s',
      'snapshot-count': '40',
      'snapshot-catchup-entries': '5',
    },
    sharedFlags: LONG_LOG,
    clients: { kv: 2, txn: 1, watch: 0, lease: 1, lock: 0, pauseMs: 300, keys: 30 },
  },
  {
    name: 'history',
    about: 'rolled-back directories and cut logs while the other holders of the writes are down',
    // Used only when requested by name.
    weight: 0,
    members: [1, 2, 3, 3, 3, 4, 5, 5],
    spareHosts: 2,
    faults: {},
    faultEveryMs: 1_000,
    sharedFlags: { 'snapshot-count': '20', 'snapshot-catchup-entries': '5' },
    flags: { 'max-learners': '2', 'data-check': 'true' },
    forksHistory: true,
  },
  {
    name: 'everything',
    about: 'all of it at once',
    weight: 4,
    members: [3, 5],
    spareHosts: 2,
    faults: {
      ...CRASHES,
      ...NETWORK,
      ...DUTIES,
      pause: 3,
      clockJump: 2,
      fsyncError: 1,
      diskFull: 1,
      stall: 2,
      stallLog: 2,
      interruptSnapshots: 1,
      addMember: 1,
      addLearner: 1,
      removeMember: 1,
      replaceMember: 1,
      wipe: 1,
    },
    faultEveryMs: 1_200,
    lossy: true,
    flags: { 'snapshot-count': '80', 'snapshot-catchup-entries': '20' },
  },
];

const CLIENTS: ClientCounts = {
  kv: 3,
  txn: 2,
  serial: 1,
  watch: 3,
  lease: 1,
  lock: 0,
  compact: 1,
  maintenance: 1,
  pauseMs: 60,
  keys: 8,
};

const VERSIONS = ['3.7.3', '3.7.3', '3.7.3', '3.6.14'];
const MIN_FAULT_MS = 8_000;
const MAX_FAULT_MS = 25_000;
const CALM_MS = 15_000;

/** The scenario for a seed. @throws Error for an unknown profile */
export function scenarioOf(seed: number, profileName?: string): Scenario {
  const random = new SimRandom(seed).fork('scenario');
  const profile = profileName === undefined ? anyProfile(random) : named(profileName);
  const members = random.pick(profile.members);
  const faultMs = profile.phaseMs ?? random.between(MIN_FAULT_MS, MAX_FAULT_MS);
  const hosts = members + profile.spareHosts;
  const shared = random.onceIn(2) ? profile.sharedFlags : {};
  return {
    seed,
    profile: profile.name,
    members,
    spareHosts: profile.spareHosts,
    faultMs,
    calmMs: profile.phaseMs ?? CALM_MS,
    clients: clientsFor(random, profile),
    network: {
      latencyMs: random.pick([0.2, 0.5, 2, 10]),
      jitterMs: random.pick([0.1, 1, 5]),
      lossOneIn: profile.lossy === true ? random.pick([0, 50, 20]) : 0,
      duplicateOneIn: profile.lossy === true ? random.pick([0, 50, 20]) : 0,
      reorderOneIn: profile.lossy === true ? random.pick([0, 50, 20]) : 0,
    },
    disk: {
      latencyMs: random.pick([0.02, 0.1]),
      syncLatencyMs: random.pick([0.2, 1, 5]),
      slowOneIn: random.pick([0, 200, 50]),
      slowMs: random.pick([20, 200]),
    },
    clockDriftPpm: random.pick([0, 50, 500]),
    flags: Array.from({ length: hosts }, () => ({ ...flagsFor(random, profile), ...shared })),
    versions: Array.from({ length: hosts }, () => random.pick(VERSIONS)),
    faults: planFaults(random, profile, faultMs),
    ...(profile.keepsCheckpoints === true && { checkpointFromBytes: random.pick([1, 16_384]) }),
    ...(profile.forksHistory === true && { forksHistory: true }),
    ...(profile.archives === true && { archive: planArchive(random) }),
    ...profile.fixed,
  };
}

function planArchive(random: SimRandom): ArchivePlan {
  return {
    archivers: random.pick([1, 2]),
    intervalMs: random.pick([100, 500, 1_000]),
    baseEntries: random.pick([500, 1_000_000]),
    mergeCount: random.pick([3, 10]),
    faultOneIn: random.pick([8, 30]),
  };
}

function anyProfile(random: SimRandom): Profile {
  let left = random.below(PROFILES.reduce((sum, { weight }) => sum + weight, 0));
  return PROFILES.find(({ weight }) => (left -= weight) < 0) ?? PROFILES[0]!; // there are profiles
}

function named(name: string): Profile {
  const found = PROFILES.find((one) => one.name === name);
  if (found !== undefined) return found;
  const known = PROFILES.map((one) => one.name).join(', ');
  throw new Error(`there is no profile ${JSON.stringify(name)}; the profiles are ${known}`);
}

function clientsFor(random: SimRandom, { clients = {} }: Profile): ClientCounts {
  const drawn = {
    lock: random.pick([0, 0, 2]),
    keys: random.pick([2, 8, 8, 30]),
    pauseMs: random.pick([20, 60, 150]),
    lease: random.pick([0, 1, 2]),
  };
  return { ...CLIENTS, ...drawn, ...clients };
}

/** Members of one cluster may be configured differently. */
function flagsFor(random: SimRandom, { flags = {} }: Profile): Record<string, string> {
  return {
    'snapshot-count': random.pick(['100', '300', '10000']),
    'snapshot-catchup-entries': random.pick(['10', '50', '5000']),
    'compaction-batch-limit': random.pick(['4', '1000']),
    'backend-batch-interval': random.pick(['10ms', '0s']),
    'backend-batch-limit': random.pick(['20', '10000']),
    'watch-progress-notify-interval': random.pick(['1s', '10m']),
    'pre-vote': random.pick(['true', 'true', 'true', 'false']),
    'max-snapshots': random.pick(['1', '5']),
    'max-wals': random.pick(['1', '5']),
    ...flags,
  };
}

function planFaults(random: SimRandom, profile: Profile, faultMs: number): PlannedFault[] {
  const kinds = Object.entries(profile.faults).flatMap(([kind, weight]) =>
    // Object.entries loses the key type.
    Array.from({ length: weight }, () => kind as FaultKind),
  );
  const faults: PlannedFault[] = [];
  if (kinds.length === 0) return faults;
  for (let atMs = 1_500; ;) {
    atMs += Math.floor(random.fraction() * 2 * profile.faultEveryMs) + 1;
    if (atMs >= faultMs) return faults;
    faults.push(planned(random, random.pick(kinds), atMs));
  }
}

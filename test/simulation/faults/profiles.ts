// Profiles turn a seed into a scenario: the cluster size, the clients and the mix of faults.
import type { ClientCounts, Scenario } from '../scenario.ts';
import { SimRandom } from '../world/random.ts';
import {
  EPISODE_MS,
  drawArchive,
  drawClients,
  drawEpisodes,
  drawFaults,
  drawFlags,
  drawLimits,
  type Weights,
} from './draws.ts';

interface Profile {
  readonly name: string;
  /** What the profile is for. */
  readonly about: string;
  /** The relative frequency of this profile when none is requested. */
  readonly weight: number;
  /** The numbers of voters and of learners to choose from, if not the usual ones. */
  readonly members?: readonly number[];
  readonly learners?: readonly number[];
  readonly spareHosts: number;
  readonly faults: Weights;
  /** Average true time between faults, unless they come in episodes. */
  readonly faultEveryMs: number | 'episodes';
  /** The duration of the faults, and of the calm after them, if shorter than usual. */
  readonly phaseMs?: number;
  readonly clients?: Partial<ClientCounts>;
  readonly flags?: Readonly<Record<string, string>>;
  /** Flags that are set either on all members or on none. */
  readonly sharedFlags?: Readonly<Record<string, string>>;
  /** Replaces what the seed has chosen. */
  readonly fixed?: Partial<Scenario>;
  /** A full backlog would delay requests beyond the profile's bounds. */
  readonly keepsLimits?: boolean;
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
    spareHosts: 0,
    faults: {},
    faultEveryMs: 1_000,
  },
  {
    name: 'network',
    about: 'partitions of all kinds, slow links, messages lost, doubled and reordered',
    weight: 3,
    spareHosts: 0,
    faults: { ...NETWORK, moveLeader: 1 },
    faultEveryMs: 1_500,
    lossy: true,
  },
  {
    name: 'crash',
    about: 'killed processes, power failures, crashes at a disk operation and again in recovery',
    weight: 4,
    spareHosts: 0,
    faults: { ...CRASHES, ...DUTIES },
    faultEveryMs: 1_500,
  },
  {
    name: 'single',
    about: 'one member alone, which crashes and loses power: nobody else remembers anything',
    weight: 2,
    members: [1],
    learners: [0],
    spareHosts: 0,
    faults: { ...CRASHES, fsyncError: 1, diskFull: 1, stall: 1, defragment: 2, pause: 1 },
    faultEveryMs: 1_500,
  },
  {
    name: 'disk',
    about: 'failed, full and stalled disks',
    weight: 2,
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
    members: [3, 4, 5],
    spareHosts: 0,
    faults: { slowDisk: 1 },
    faultEveryMs: 500,
    clients: { pauseMs: 60, lease: 0, lock: 0 },
  },
  {
    name: 'availability',
    about: 'one failure at a time, during which every request must complete within a bound',
    weight: 3,
    members: [3, 3, 4, 5],
    spareHosts: 0,
    faults: { outage: 1 },
    faultEveryMs: 500,
    flags: { ...LONG_LOG, 'pre-vote': 'true' },
    clients: { pauseMs: 300, maintenance: 0 },
    keepsLimits: true,
    fixed: {
      network: { latencyMs: 0.5, jitterMs: 1, lossOneIn: 0, duplicateOneIn: 0, reorderOneIn: 0 },
      disk: { latencyMs: 0.1, syncLatencyMs: 2, slowOneIn: 0, slowMs: 0 },
    },
  },
  {
    name: 'progress',
    about: 'several faults at once, some of which last while the remaining quorum must commit',
    weight: 6,
    spareHosts: 0,
    faults: {
      kill: 2,
      power: 3,
      stall: 2,
      stallLog: 3,
      pause: 1,
      partition: 4,
      cut: 1,
      cutOneWay: 2,
      flap: 1,
      slowNetwork: 1,
      moveLeader: 2,
    },
    faultEveryMs: 'episodes',
    flags: { 'snapshot-count': '60', 'snapshot-catchup-entries': '10' },
    clients: { pauseMs: 300, watch: 1 },
  },
  {
    name: 'clock',
    about: 'pauses, clocks that jump and drift, leases',
    weight: 2,
    spareHosts: 0,
    faults: { pause: 5, clockJump: 4, stall: 3, kill: 1, moveLeader: 1, cut: 1 },
    faultEveryMs: 1_500,
    clients: { lease: 4, lock: 2 },
  },
  {
    name: 'snapshot',
    about: 'members that lag get snapshots, which break off and come again',
    weight: 2,
    members: [2, 3, 3, 4, 5],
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
    members: [3, 3, 4, 5],
    spareHosts: 0,
    faults: { rollback: 4, wipe: 3, kill: 2, cut: 2, partition: 2, pause: 1, moveLeader: 1 },
    faultEveryMs: 1_500,
    sharedFlags: STRICT_VOUCHING,
  },
  {
    name: 'amnesia-default',
    about:
      'the same with the default --vouch-timeout, whenever the peers have evidence of the loss',
    // Used only when requested by name.
    weight: 0,
    members: [3, 3, 4, 5],
    spareHosts: 0,
    faults: { rollback: 4, wipe: 3, kill: 2, cut: 2, partition: 2, pause: 1, moveLeader: 1 },
    faultEveryMs: 3_000,
  },
  {
    name: 'corruption',
    about: 'bit flips, zeroed, torn and misdirected pages, lost directory entries',
    weight: 2,
    members: [3, 3, 4, 5],
    spareHosts: 0,
    faults: { corrupt: 5, kill: 1, power: 1, moveLeader: 1 },
    faultEveryMs: 3_000,
    flags: { 'feature-gates': 'InitialCorruptCheck=true' },
  },
  {
    name: 'checkpoint',
    about: 'restarts from index checkpoints, some of them stale, foreign or damaged',
    weight: 2,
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
    learners: [0],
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
    learners: [0],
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
    learners: [0],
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

const VOTERS = [1, 2, 3, 3, 3, 4, 5];
const LEARNERS = [0, 0, 1, 2];
const VERSIONS = ['3.7.3', '3.7.3', '3.7.3', '3.6.14'];
const MIN_FAULT_MS = 8_000;
const MAX_FAULT_MS = 25_000;
const CALM_MS = 15_000;
const CALM_PAUSE_MS = 250;

/**
 * The scenario for a seed.
 * @throws Error for an unknown profile
 */
export function scenarioOf(seed: number, profileName?: string): Scenario {
  const random = new SimRandom(seed).fork('scenario');
  const profile = profileName === undefined ? anyProfile(random) : named(profileName);
  const { faultEveryMs: everyMs, faults: weights } = profile;
  const members = random.pick(profile.members ?? VOTERS);
  const learners = random.pick(profile.learners ?? LEARNERS);
  const usualMs =
    everyMs === 'episodes' ? 2 * EPISODE_MS : random.between(MIN_FAULT_MS, MAX_FAULT_MS);
  const faultMs = profile.phaseMs ?? usualMs;
  const hosts = members + learners + profile.spareHosts;
  const shared = random.onceIn(2) ? profile.sharedFlags : {};
  // A separate sequence keeps the other draws of recorded seeds as they are.
  const preferences = new SimRandom(seed).fork('preferences');
  return {
    seed,
    profile: profile.name,
    members,
    learners,
    spareHosts: learners + profile.spareHosts,
    faultMs,
    calmMs: profile.phaseMs ?? CALM_MS,
    calmPauseMs: CALM_PAUSE_MS,
    clients: drawClients(random, profile.clients),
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
    flags: Array.from({ length: hosts }, () => ({
      ...drawFlags(random),
      'max-learners': String(learners + 1),
      'preferred-leader': String(preferences.onceIn(3)),
      ...profile.flags,
      ...shared,
    })),
    versions: Array.from({ length: hosts }, () => random.pick(VERSIONS)),
    faults:
      everyMs === 'episodes'
        ? drawEpisodes(random, weights, faultMs)
        : drawFaults(random, weights, everyMs, faultMs),
    ...(profile.keepsLimits !== true && { limits: drawLimits(random) }),
    ...(profile.keepsCheckpoints === true && { checkpointFromBytes: random.pick([1, 16_384]) }),
    ...(profile.forksHistory === true && { forksHistory: true }),
    ...(profile.archives === true && { archive: drawArchive(random) }),
    ...profile.fixed,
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

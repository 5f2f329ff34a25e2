// What a seed chooses within a profile: clients, flags, limits and the sequence of faults.
import type { ArchivePlan, ClientCounts, FaultKind, PlannedFault, Scenario } from '../scenario.ts';
import type { SimRandom } from '../world/random.ts';
import { planned } from './planned.ts';
import { PROGRESS_BOUND_MS } from './progress.ts';

/** The relative frequency of each kind of fault. */
export type Weights = Partial<Record<FaultKind, number>>;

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

/** An episode is a few faults in quick succession. The brief ones end before the bound begins. */
const ONSET_MS = 4_000;
const BRIEF_MS = [200, 1_000, 3_000];
export const EPISODE_MS = ONSET_MS + PROGRESS_BOUND_MS + 3_000;

export function drawClients(random: SimRandom, fixed: Partial<ClientCounts> = {}): ClientCounts {
  const drawn = {
    lock: random.pick([0, 0, 2]),
    keys: random.pick([2, 8, 8, 30]),
    pauseMs: random.pick([20, 60, 150]),
    lease: random.pick([0, 1, 2]),
  };
  return { ...CLIENTS, ...drawn, ...fixed };
}

/** Members of one cluster may be configured differently. */
export function drawFlags(random: SimRandom): Record<string, string> {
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
  };
}

/** Limits that a simulated load reaches. Each keeps its production value in some runs. */
export function drawLimits(random: SimRandom): NonNullable<Scenario['limits']> {
  return {
    ...(random.onceIn(2) && { appendBytes: random.pick([1_000, 8_000]) }),
    ...(random.onceIn(2) && { windowSlots: random.pick([8, 32]) }),
    ...(random.onceIn(2) && { writeBytes: random.pick([2_000, 16_000]) }),
    ...(random.onceIn(2) && { applyBytes: random.pick([1, 2_000]) }),
    ...(random.onceIn(2) && { backlogBytes: random.pick([16_000, 128_000]) }),
    ...(random.onceIn(2) && { largeDatabaseBytes: 1 }),
  };
}

export function drawArchive(random: SimRandom): ArchivePlan {
  return {
    archivers: random.pick([1, 2]),
    intervalMs: random.pick([100, 500, 1_000]),
    baseEntries: random.pick([500, 1_000_000]),
    mergeCount: random.pick([3, 10]),
    faultOneIn: random.pick([8, 30]),
  };
}

/** @param everyMs the average time between faults */
export function drawFaults(
  random: SimRandom,
  weights: Weights,
  everyMs: number,
  faultMs: number,
): PlannedFault[] {
  const kinds = kindsOf(weights);
  const faults: PlannedFault[] = [];
  if (kinds.length === 0) return faults;
  for (let atMs = 1_500; ;) {
    atMs += Math.floor(random.fraction() * 2 * everyMs) + 1;
    if (atMs >= faultMs) return faults;
    faults.push(planned(random, random.pick(kinds), atMs));
  }
}

/** Some faults of each episode last until its end, so the cluster has to recover despite them. */
export function drawEpisodes(random: SimRandom, weights: Weights, faultMs: number): PlannedFault[] {
  const kinds = kindsOf(weights);
  const faults: PlannedFault[] = [];
  for (let endMs = EPISODE_MS; endMs <= faultMs; endMs += EPISODE_MS) {
    for (let count = random.between(2, 7); count > 0; count--) {
      const atMs = endMs - EPISODE_MS + random.below(ONSET_MS);
      const fault = planned(random, random.pick(kinds), atMs);
      const lasts = fault.target !== 'all' && random.onceIn(3);
      faults.push({ ...fault, durationMs: lasts ? endMs - atMs : random.pick(BRIEF_MS) });
    }
  }
  return faults.sort((one, other) => one.atMs - other.atMs);
}

function kindsOf(weights: Weights): FaultKind[] {
  return Object.entries(weights).flatMap(([kind, weight]) =>
    // Object.entries loses the key type.
    Array.from({ length: weight }, () => kind as FaultKind),
  );
}

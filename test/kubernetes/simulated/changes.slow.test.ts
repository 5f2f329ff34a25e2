// Commits change several settings at once, and are reverted at any step. The reconciler dies
// between any two writes, nodes fail and the cluster is stopped for months. Every valid
// configuration must be reached within a bound, and the newest data must never be deleted.
import { expect, test } from 'vitest';
import {
  LAST_POD,
  PERSISTENT_VOLUME_CLAIMS as CLAIMS,
  PODS,
  SPARE_ORDINAL,
  STATEFUL_SETS,
  isReady,
  isRetiring,
  lastPodOf,
  revisionOf,
  schedulingFailure,
  storageGenerationOf,
  strategyOf,
} from '../../../node/src/operations/kubernetes/index.ts';
import { RolloutTask } from '../../../node/src/operations/reconcile/rollout/task.ts';
import { progressing, type Task } from '../../../node/src/operations/reconcile/task.ts';
import { START_MS } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { Crash } from '../../../node/src/operations/kubernetes/testing/memory-api.ts';
import { randomFrom } from '../../../node/src/operations/reconcile/testing/random.ts';
import { isAllowed } from '../../../node/src/operations/reconcile/testing/rbac.ts';
import { retryConflict } from '../../../node/src/operations/reconcile/testing/run-task.ts';
import {
  MISSING_CLASS,
  type Settings,
} from '../../../node/src/operations/reconcile/testing/simulated-stateful-set.ts';
import {
  BROKEN_IMAGE,
  SimulatedVolumes,
} from '../../../node/src/operations/reconcile/testing/simulated-volumes.ts';
import { DISCARD_OLD_DATA } from '../../../node/src/operations/reconcile/volumes/old-data.ts';
import { VolumeTask } from '../../../node/src/operations/reconcile/volumes/task.ts';

/** Set BINNACLE_SIMULATION_RUNS=1000 for more. */
const RUNS = Number(process.env['BINNACLE_SIMULATION_RUNS'] ?? 20);
const MAX_STEPS = 600;
const FIRST = {
  stopped: false,
  image: 'v1',
  pool: 'a',
  class: 'first',
  size: '8Gi',
  generation: 1,
};

class Installation {
  readonly cluster: SimulatedVolumes;
  readonly lines: string[] = [];
  settings: Settings;
  nowMs = START_MS;
  tasks: Task[] = [];
  private isNew = true;

  constructor(members: number, seed = 1) {
    this.settings = { ...FIRST, members };
    this.cluster = new SimulatedVolumes(this.settings, randomFrom(seed));
    this.restart(1);
  }

  /** Two reconcilers run at once when one has lost its Lease without noticing. */
  restart(reconcilers: number) {
    const deps = {
      api: this.cluster.api,
      query: () => Promise.reject(new Error('not simulated')),
      queryPod: (address: string) => this.cluster.query(address),
      now: () => new Date(this.nowMs),
      print: (line: string) => void this.lines.push(line),
      emitEvent: () => Promise.resolve(),
    };
    const volumes = () => new VolumeTask(deps, { gateTimeoutMs: 300_000 });
    const tasks = () => [volumes(), new RolloutTask({ ...deps, checkClients: async () => [] })];
    this.tasks = Array.from({ length: reconcilers }, tasks).flat();
  }

  async commit(change: Partial<Settings>) {
    const shrinks = (change.members ?? Infinity) < this.settings.members;
    this.settings = { ...this.settings, ...change };
    this.lines.push(`== ${JSON.stringify(this.settings)}`);
    this.cluster.deployConfigMap(this.settings);
    // The step could restart a member. Real members wait for it before they leave, but these do not.
    if (!shrinks) await this.step();
    this.cluster.deploy(this.settings);
    this.isNew = true;
  }

  async step() {
    const { cluster, lines, isNew } = this;
    const survive = (error: unknown) =>
      error instanceof Crash ? (this.restart(1), progressing('crashed')) : retryConflict(error);
    const input = { kit: cluster.kit, isNew, reissue: [] };
    const [outcome] = await Promise.all(this.tasks.map((task) => task.step(input).catch(survive)));
    if (lines.at(-1) !== outcome!.message) lines.push(outcome!.message);
    this.isNew = false;
    this.nowMs += outcome!.hasActed ? 0 : 5000;
    cluster.nowMs = this.nowMs;
    cluster.advance(outcome!.hasActed ? 3 : 60);
    return outcome!;
  }

  async until(holds: (outcome: { reason: string }) => unknown) {
    for (let steps = 0; steps < MAX_STEPS; steps++) {
      const outcome = await this.step();
      expect(this.cluster.broken, this.story).toEqual([]);
      if (holds(outcome)) return outcome.message;
    }
    throw new Error(`not reached within ${MAX_STEPS} steps:\n${this.story}`);
  }

  async converge() {
    const { cluster } = this;
    const { image, pool, generation, members } = this.settings;
    const isRight = (ordinal: number) =>
      cluster.votes(ordinal) &&
      revisionOf(cluster.pod(ordinal)!) === `${image} ${pool}` &&
      storageGenerationOf(cluster.claim(ordinal)!) >= generation &&
      cluster.pod(ordinal)!.metadata.ownerReferences?.[0]?.['kind'] !== 'Service' &&
      !isRetiring(cluster.claim(ordinal)!);
    await this.until(
      ({ reason }) =>
        reason === 'UpToDate' &&
        cluster.voters.size === members &&
        cluster.ordinals.every(isRight) &&
        strategyOf(cluster.set) === 'hold' &&
        (cluster.claim(SPARE_ORDINAL) ?? cluster.pod(SPARE_ORDINAL)) === undefined,
    );
  }

  failure = () => this.until(({ reason }) => reason === 'Failed');
  classes = () => this.cluster.ordinals.map((i) => this.cluster.claim(i)?.spec?.storageClassName);

  private get story() {
    const isShown = (line: string, at: number) =>
      line.startsWith('==') || at > this.lines.length - 15;
    return this.lines.filter(isShown).join('\n');
  }
}

async function install(members: number, seed?: number) {
  const installation = new Installation(members, seed);
  await installation.converge();
  return installation;
}

// These add members with a template that is then reverted, which few seeds do.
const RARE_SEEDS = [108, 115, 133, 262, 492];
const SEEDS = new Set([...Array.from({ length: RUNS }, (_, i) => i + 1), ...RARE_SEEDS]);

test.each([...SEEDS])('seed %d', async (seed) => {
  const least = [3, 1, 3, 1, 2][seed % 5]!;
  const it = await install(least, seed);
  const { cluster } = it;
  const random = randomFrom(seed + 1e6);
  const pick = <T>(...all: T[]) => all[Math.floor(random() * all.length)]!;
  const history = [it.settings];
  const apply = async (next: Settings) => {
    // Members can leave only while there is a quorum, which the manual says.
    const isHealthy = !it.settings.stopped && [...cluster.voters].every((i) => cluster.votes(i));
    const mayShrink = isHealthy && cluster.votes(0) && !next.stopped;
    await it.commit({
      ...next,
      members: Math.max(next.members, mayShrink ? 1 : it.settings.members),
    });
    cluster.removeSurplus();
  };
  cluster.hasFaults = seed % 2 === 0;
  for (let commits = 0; commits < 5; commits++) {
    const move = {
      generation: commits + 2,
      pool: pick('a', 'b', 'c'),
      class: pick('first', 'second', 'second', MISSING_CLASS),
      size: pick('8Gi', '4Gi', '4Gi', '1Gi'),
    };
    const other = { image: pick('v1', 'v2', 'v3', BROKEN_IMAGE), members: pick(least, least + 2) };
    history.push({
      ...it.settings,
      ...pick<object>(move, other, { ...move, ...other }, pick(...history)),
    });
    await apply({ ...history.at(-1)!, stopped: random() < 0.2 });
    it.restart(pick(1, 1, 2));
    cluster.api.crash = { writesLeft: Math.floor(random() * 25), isAfterwards: random() < 0.5 };
    for (let steps = random() * 90; steps > 0; steps--) await it.step();
    if (it.settings.stopped) it.nowMs += 200 * 86_400_000;
  }
  cluster.hasFaults = false;
  await apply({
    ...pick(...history),
    stopped: false,
    image: pick('v1', 'v2'),
    class: 'second',
    size: '8Gi',
  });
  await it.converge();
});

test.each([1, 3])(
  '%d members move to another pool with all votes, within the Role',
  async (members) => {
    const it = await install(members);
    await it.commit({ pool: 'b', image: 'v2', class: 'second', size: '4Gi', generation: 2 });
    await it.converge();
    const { cluster } = it;
    expect(it.classes()).toEqual(Array(members).fill('second'));
    expect(cluster.deleted.map((name) => name.at(-1)).join('')).toBe('291909'.slice(-2 * members));
    expect(cluster.fewestVotes).toBe(members);
    expect(cluster.api.asked.filter((request) => !isAllowed(cluster.kit, request))).toEqual([]);
  },
);

test.each([1, 3])(
  'a pool that strands one of %d members is reached by raising the generation',
  async (members) => {
    const it = await install(members);
    await it.commit({ pool: 'b' });
    await it.until(() => schedulingFailure(it.cluster.pod(members - 1)));
    await it.commit({ generation: 2 });
    await it.converge();
  },
);

test.each([
  [1, 'v1 a'],
  [3, 'v1 a'],
  [1, 'v2 b-pin'],
  [3, 'v2 b-pin'],
])('%d members that are stopped during a move resume with %s', async (members, revision) => {
  const it = await install(members);
  const { cluster } = it;
  await it.commit({ pool: 'b', image: 'v2', generation: 2 });
  await it.until(() => cluster.votes(SPARE_ORDINAL));
  await it.commit({ stopped: true });
  await it.until(() => cluster.api.all(PODS).length === 0);
  // Version 0.6 did not record the template.
  for (const claim of revision.endsWith('pin') ? cluster.api.all(CLAIMS) : []) {
    const last = JSON.stringify({ ...lastPodOf(claim), template: undefined });
    const annotations = { ...claim.metadata.annotations, [LAST_POD]: last };
    cluster.api.put(CLAIMS, { ...claim, metadata: { ...claim.metadata, annotations } });
  }
  await it.commit({ stopped: false });
  await it.until(() => cluster.pod(0)?.spec?.nodeName);
  expect(revisionOf(cluster.pod(0)!)).toBe(revision);
  await it.converge();
  expect(cluster.api.asked.filter((request) => !isAllowed(cluster.kit, request))).toEqual([]);
});

test.each([0, SPARE_ORDINAL])(
  'claim %d is kept while it holds data that a restore set aside',
  async (ordinal) => {
    const it = await install(1);
    const { cluster } = it;
    await it.commit({ class: 'second', generation: 2 });
    await it.until(() => cluster.votes(SPARE_ORDINAL));
    cluster.restore([ordinal]);
    expect(await it.failure()).toContain(`annotate pvc data-binnacle-${ordinal}`);
    expect(cluster.deleted).not.toContain(`data-binnacle-${ordinal}`);
    const metadata = { annotations: { [DISCARD_OLD_DATA]: 'true' } };
    await cluster.api.patch(CLAIMS, { namespace: 'c', name: `data-binnacle-${ordinal}` }, 'merge', {
      metadata,
    });
    await it.converge();
  },
);

test('the rollout task leaves the StatefulSet alone while a volume is handed over', async () => {
  const it = await install(3);
  const { api, set } = it.cluster;
  const annotations = { ...set.metadata.annotations, 'binnacle.dev/rollout-gate': 'gate' };
  api.put(STATEFUL_SETS, { ...set, metadata: { ...set.metadata, annotations } });
  api.remove(PODS, 'binnacle-2');
  const writes = async () => {
    const before = it.cluster.set.metadata.resourceVersion;
    for (let steps = 0; steps < 5; steps++, it.nowMs += 10_000)
      await it.tasks.at(-1)!.step({ kit: it.cluster.kit, isNew: false, reissue: [] });
    return it.cluster.set.metadata.resourceVersion !== before;
  };
  expect(await writes()).toBe(true);
  await api.delete(CLAIMS, { namespace: 'c', name: 'data-binnacle-2' });
  expect(await writes()).toBe(false);
});

test('a lower generation, or another class alone, replaces no volume', async () => {
  const it = await install(3);
  for (const change of [
    { class: 'second', generation: 3 },
    { class: 'first' },
    { generation: 1 },
  ]) {
    await it.commit(change);
    await it.converge();
    expect(it.cluster.deleted).toHaveLength(6);
  }
});

test.each([
  [{ class: MISSING_CLASS }, 'binnacle-9 has no volume yet'],
  [{ size: '1Gi' }, 'storage.size is 1Gi, which is too small for the database'],
  [{ image: BROKEN_IMAGE }, 'until the rolling update has finished'],
])('%j fails, and changes no volume', async (change, cause) => {
  const it = await install(3);
  await it.commit({ ...change, generation: 2 });
  expect(await it.failure()).toContain(cause);
  await it.until(() => it.cluster.claim(SPARE_ORDINAL) === undefined);
  expect(it.cluster.deleted).toEqual([]);
});

test('a member that is added later gets the new class before it stores anything', async () => {
  const it = await install(3);
  for (const change of [{ class: 'second', generation: 2 }, { members: 5 }]) {
    await it.commit(change);
    await it.converge();
  }
  expect(it.classes()).toEqual(Array(5).fill('second'));
  expect(it.cluster.deleted).toHaveLength(6);
});

test.each([...SEEDS])('a move never stops the only ready pod: seed %d', async (seed) => {
  const it = await install(1, seed);
  const { api } = it.cluster;
  const check = api.onWrite;
  // Only at the reconciler's writes, because a member that is killed as it leaves costs the quorum.
  api.onWrite = () => {
    check();
    const ready = api.all(PODS).filter(isReady);
    if (ready.length === 1 && ready[0]!.metadata.deletionTimestamp)
      it.cluster.broken.push('the only ready pod was stopped');
  };
  await it.commit({ generation: 2 });
  await it.converge();
});

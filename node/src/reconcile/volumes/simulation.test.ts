// The storage settings change, are reverted and name classes that cannot provision, while the job dies
// between any two writes and nodes fail. No volume with data may be deleted without its replacement.
import fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  SPARE_ORDINAL,
  isRetiring,
  storageGenerationOf,
  type KitFile,
} from '../../kubernetes/index.ts';
import { START_MS, testKit } from '../testing/kit.ts';
import { Crash } from '../testing/memory-api.ts';
import { randomFrom } from '../testing/random.ts';
import { isAllowed } from '../testing/rbac.ts';
import { MISSING_CLASS, SimulatedVolumes } from '../testing/simulated-volumes.ts';
import { VolumeJob } from './replace.ts';

/** Set BINNACLE_SIMULATION_RUNS=1000 for more. */
const RUNS = Number(process.env['BINNACLE_SIMULATION_RUNS'] ?? 40);

function install(members: number, seed = 1) {
  const cluster = new SimulatedVolumes(testKit({}, members), randomFrom(seed));
  const lines: string[] = [];
  let nowMs = START_MS;
  const world = {
    api: cluster.api,
    queryPod: (address: string) => cluster.query(address),
    now: () => new Date(nowMs),
    sleep: (milliseconds: number) => {
      nowMs += 5 * milliseconds;
      return Promise.resolve(cluster.advance(40));
    },
    print: (line: string) => void lines.push(line),
    emitEvent: () => Promise.resolve(),
  };
  const job = () => new VolumeJob(world, cluster.kit, { gateTimeoutMs: 300_000 });
  const survive = (error: unknown) => {
    if (!(error instanceof Crash)) throw error;
    return 'crashed';
  };
  const run = () => job().run('replace').catch(survive);
  const keepUp = () => job().keepUp().catch(survive);
  const set = (storage: Partial<KitFile['storage']>) =>
    cluster.configure({ ...cluster.kit, storage: { size: '8Gi', ...storage } });
  const volumes = () =>
    Array.from({ length: cluster.kit.members }, (_, ordinal) => cluster.claim(ordinal)!);
  const classes = () => volumes().map(({ spec }) => spec?.storageClassName);
  return { cluster, lines, run, keepUp, set, volumes, classes };
}

const anyStep = fc.record({
  change: fc.constantFrom('raise', 'raise', 'keep', 'revert'),
  storageClass: fc.constantFrom('first', 'second', 'second', MISSING_CLASS),
  size: fc.constantFrom('8Gi', '4Gi', '1Gi'),
  crashAfter: fc.option(fc.integer({ min: 0, max: 25 }), { nil: undefined, freq: 4 }),
  isAfterwards: fc.boolean(),
  company: fc.constantFrom('none', 'job', 'deployment'),
});

test.each(Array.from({ length: RUNS }, (_, i) => i + 1))('seed %d', async (seed) => {
  const members = [3, 1, 3, 5, 2][seed % 5]!;
  const { cluster, lines, run, keepUp, set, volumes } = install(members, seed);
  const hasFaults = seed % 2 === 0;
  cluster.hasFaults = hasFaults;
  let generation = 1;
  for (const step of fc.sample(anyStep, { seed, numRuns: 5 })) {
    const { change, storageClass, size, crashAfter, isAfterwards, company } = step;
    if (change === 'raise') generation++;
    set(
      change === 'revert' || generation === 1
        ? { class: 'first' }
        : { class: storageClass, size, generation },
    );
    lines.push(`== ${JSON.stringify(step)}`);
    cluster.api.crash =
      crashAfter === undefined ? undefined : { writesLeft: crashAfter, isAfterwards };
    await Promise.all([run(), company === 'job' && run(), company === 'deployment' && keepUp()]);
    cluster.advance(100);
  }
  cluster.hasFaults = false;
  cluster.api.crash = undefined;
  const isReverted = seed % 3 === 0 || generation === 1;
  set(isReverted ? { class: 'first' } : { class: 'second', generation });
  const story = () => lines.slice(-40).join('\n');
  expect(await run(), story()).toBeUndefined();
  cluster.advance(3000);
  expect(cluster.broken, story()).toEqual([]);
  expect(cluster.fewestVoters).toBeGreaterThanOrEqual(
    hasFaults ? Math.max(1, members - 1) : members,
  );
  expect([...cluster.voters].sort(), story()).toEqual(volumes().map((_, ordinal) => ordinal));
  expect(cluster.claim(SPARE_ORDINAL) ?? cluster.pod(SPARE_ORDINAL)).toBeUndefined();
  expect(volumes().filter(isRetiring)).toEqual([]);
  if (!isReverted)
    expect(new Set(volumes().map(storageGenerationOf))).toEqual(new Set([generation]));
});

test('each volume is replaced once, from the highest ordinal, with the permissions of the Role', async () => {
  const { cluster, run, set, classes } = install(3);
  set({ class: 'second', size: '4Gi', generation: 2 });
  expect(await run()).toBeUndefined();
  expect(await run()).toBeUndefined();
  expect(classes()).toEqual(['second', 'second', 'second']);
  expect(cluster.deleted.map((name) => name.at(-1)).join('')).toBe('291909');
  expect(cluster.api.asked.filter((request) => !isAllowed(cluster.kit, request))).toEqual([]);
});

test('a lower generation, or another class alone, writes nothing', async () => {
  const { cluster, run, set } = install(3);
  set({ class: 'second', generation: 3 });
  await run();
  cluster.api.asked.length = 0;
  for (const storage of [{ class: 'first', generation: 3 }, { generation: 2 }, {}]) {
    set(storage);
    expect(await run()).toBeUndefined();
  }
  expect(cluster.api.asked.filter(({ verb }) => verb !== 'get')).toEqual([]);
});

test.each([
  [{ class: MISSING_CLASS }, [], 'binnacle-9 has no volume yet'],
  [{ size: '1Gi' }, [], 'storage.size is 1Gi, which is too small for the database'],
  [{ class: 'second' }, [1], 'until the cluster is healthy: binnacle-1 is unreachable'],
])('%j with the nodes %j down changes no member', async (storage, down, cause) => {
  const { cluster, run, set, volumes } = install(3);
  const before = volumes();
  cluster.advance = ((advance) => (steps) => {
    advance(steps);
    for (const ordinal of down) cluster.down.add(ordinal);
  })(cluster.advance.bind(cluster));
  set({ ...storage, generation: 2 });
  expect(await run()).toContain(cause);
  expect(volumes()).toEqual(before);
  expect(cluster.claim(SPARE_ORDINAL)).toBeUndefined();
});

test('a member that is added later gets the new class before it stores anything', async () => {
  const { cluster, run, keepUp, set, classes } = install(3);
  set({ class: 'second', generation: 2 });
  await run();
  cluster.deleted.length = 0;
  cluster.configure({ ...cluster.kit, members: 5 });
  for (let pass = 0; pass < 30; pass++) {
    cluster.advance(200);
    await keepUp();
  }
  expect(cluster.voters.size).toBe(5);
  expect(new Set(classes())).toEqual(new Set(['second']));
  expect(cluster.deleted).toEqual([]);
});

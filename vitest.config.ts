import { defineConfig } from 'vitest/config';

// npm's scripts find Node.js 26 through a link that the install script creates.
if (parseInt(process.versions.node) < 26)
  throw new Error(
    'The tests require Node.js 26. After `npm ci --ignore-scripts`, run: npm run postprepare',
  );

/** Tests that start server processes. */
const PROCESS_TESTS = [
  'infra/local/{clients,cluster,run,supervisor}.test.ts',
  'infra/build.test.ts',
  'infra/kit/{command,kind}.test.ts',
  'test/{integration,chaos,console}/**/*.test.ts',
];

/** Process tests that mostly wait for members to start or time out, so two can run at once. */
const WAITING_TESTS = ['infra/local/{clients,cluster}.test.ts', 'test/integration/**/*.test.ts'];

/** Needs Pulumi. PULUMI_SDK names a directory in which another version of its SDK is installed. */
const PULUMI_ENGINE = 'infra/components/engine.test.ts';
const sdk = process.env['PULUMI_SDK'];

/** The one process test in `npm test`: it starts a cluster and uses it end to end. */
const WALK = 'test/walk/*.test.ts';

/**
 * These need their own process: they reload modules in a changed environment, or emit a signal,
 * which would reach the handlers of earlier tests.
 */
const ALONE = [
  'infra/kit/plugin.test.ts',
  'node/src/base/crc.test.ts',
  'node/src/cli/ctl/session.test.ts',
];

/** Unit tests that take several seconds of CPU each. `npm run test:all` runs them, to keep `npm test` quick. */
const SLOW_TESTS = [
  'images/bundle.test.ts',
  'infra/chart/{compare,parents,upgrade}.test.ts',
  'infra/components/{components,docker-cli}.test.ts',
  'infra/stack/{any-machine,stack}.test.ts',
  'node/src/api/range/ranges.test.ts',
  'node/src/peer/etcd-interop.test.ts',
  'node/src/reconcile/{reconcile,simulation}.test.ts',
  'node/src/policy/audit/tampering.test.ts',
  'test/bench/micro/micro.test.ts',
  'test/fuzz/{engine/engine,replay}.test.ts',
];

/** Slow tests that only use simulated time, so CI can run them at idle priority. */
const SIMULATED_TESTS = [
  'node/src/apply/applier.property.test.ts',
  'node/src/storage/backend/{backend.property,corruption}.test.ts',
  'node/src/storage/mvcc/{range-cursor,store.property}.test.ts',
  'node/src/storage/wal/damage.test.ts',
  'test/simulation/{archive,cluster,disk,regressions,search}/*.test.ts',
  'test/simulation/clients/workload/workload.test.ts',
];

/** Only `.ci/run --all` and `npm run test:all` run these. Each repeats a kind of test that the default run has. */
const REPETITIONS = [
  // The other console tests, against etcd.
  'test/console/etcd.test.ts',
  // More of doctor's advice, and the loss of a control plane's data on three nodes instead of one.
  'test/chaos/advice/{availability,data,whole-cluster}.test.ts',
  'test/integration/control-plane/lost-nodes.test.ts',
  // kill.test.ts also kills the leader under load, and frozen-disk.test.ts also stalls a disk.
  'test/chaos/{counter,slow-disk}.test.ts',
  // repair.test.ts also damages pages and has them rebuilt.
  'test/integration/{corruption/bit-flips,pods/corruption}.test.ts',
  // The Pulumi phase also rotates the CA under load.
  'test/integration/tls/rotation.test.ts',
];

export default defineConfig({
  test: {
    testTimeout: 120_000,
    // Generous, for busy machines.
    expect: { poll: { timeout: 60_000 } },
    setupFiles: './test/tidy/setup.ts',
    reporters: ['default', './test/tidy/skipped-reporter.ts'],
    projects: [
      {
        extends: true,
        test: {
          name: 'unit',
          include: ['{node/src,images,infra,test}/**/*.test.ts'],
          exclude: [
            '**/node_modules/**',
            WALK,
            PULUMI_ENGINE,
            ...ALONE,
            ...SLOW_TESTS,
            ...SIMULATED_TESTS,
            ...PROCESS_TESTS,
            ...REPETITIONS,
          ],
          // Sharing processes halves the run time, most of which is spent loading modules.
          isolate: false,
          maxWorkers: 2,
          sequence: { groupOrder: 0 },
        },
      },
      {
        extends: true,
        resolve: { alias: sdk ? { '@pulumi': `${sdk}/node_modules/@pulumi` } : {} },
        test: {
          name: 'pulumi',
          include: [PULUMI_ENGINE],
          testTimeout: 600_000,
          sequence: { groupOrder: 5 },
        },
      },
      { extends: true, test: { name: 'alone', include: ALONE, sequence: { groupOrder: 1 } } },
      {
        extends: true,
        test: {
          name: 'walk',
          include: [WALK],
          testTimeout: 300_000,
          hookTimeout: 300_000,
          sequence: { groupOrder: 2 },
        },
      },
      {
        // One file at a time, because their members keep both cores busy.
        extends: true,
        test: {
          name: 'integration',
          include: PROCESS_TESTS,
          exclude: ['**/node_modules/**', ...WAITING_TESTS, ...REPETITIONS],
          testTimeout: 120_000,
          hookTimeout: 60_000,
          maxWorkers: 1,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: 'integration-waiting',
          include: WAITING_TESTS,
          exclude: REPETITIONS,
          testTimeout: 120_000,
          hookTimeout: 60_000,
          maxWorkers: 2,
          sequence: { groupOrder: 2 },
        },
      },
      {
        extends: true,
        test: {
          name: 'integration-slow',
          include: SLOW_TESTS,
          hookTimeout: 60_000,
          exclude: REPETITIONS,
          isolate: false,
          maxWorkers: 2,
          sequence: { groupOrder: 3 },
        },
      },
      {
        extends: true,
        test: {
          name: 'simulated',
          include: SIMULATED_TESTS,
          exclude: REPETITIONS,
          testTimeout: 3_600_000,
          hookTimeout: 3_600_000,
          isolate: false,
          maxWorkers: 2,
          sequence: { groupOrder: 3 },
        },
      },
      {
        extends: true,
        test: {
          name: 'repetitions',
          include: REPETITIONS,
          hookTimeout: 60_000,
          maxWorkers: 1,
          sequence: { groupOrder: 4 },
        },
      },
    ],
  },
});

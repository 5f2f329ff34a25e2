import { defineConfig } from 'vitest/config';

/** Tests that start server processes. */
const PROCESS_TESTS = [
  'infra/local/{clients,cluster,run,supervisor}.test.ts',
  'infra/build.test.ts',
  'infra/components/engine.test.ts',
  'infra/kit/{command,kind}.test.ts',
  'test/{integration,chaos,console}/**/*.test.ts',
];

/** Process tests that mostly wait for members to start or time out, so two can run at once. */
const WAITING_TESTS = ['infra/local/{clients,cluster}.test.ts', 'test/integration/**/*.test.ts'];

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
  'infra/components/components.test.ts',
  'infra/stack/stack.test.ts',
  'node/src/api/range/ranges.test.ts',
  'node/src/apply/applier.property.test.ts',
  'node/src/peer/etcd-interop.test.ts',
  'node/src/reconcile/{reconcile,simulation}.test.ts',
  'node/src/policy/audit/tampering.test.ts',
  'node/src/storage/backend/{backend.property,corruption}.test.ts',
  'node/src/storage/mvcc/{range-cursor,store.property}.test.ts',
  'node/src/storage/wal/damage.test.ts',
  'test/bench/micro/micro.test.ts',
  'test/fuzz/{engine/engine,replay}.test.ts',
];

/** Slow tests that only use simulated time, so CI can run them at idle priority. */
const SIMULATED_TESTS = [
  'test/simulation/{archive,cluster,disk,regressions,search}/*.test.ts',
  'test/simulation/clients/workload/workload.test.ts',
];

/**
 * Only `.ci/run --all` runs these. Some repeat a kind of scenario that the default run covers, and
 * others are left out only to save time. docs/design/testing.md lists what is omitted.
 */
const REPETITIONS = [
  'test/chaos/{kill,pause}.test.ts',
  'test/chaos/advice/{availability,data}.test.ts',
  'test/integration/control-plane/lost-nodes.test.ts',
  'test/console/{etcd,large}.test.ts',
  'test/integration/backup/{interrupted,point-in-time,writes-wait}.test.ts',
  'test/integration/cli/download-node.test.ts',
  'test/integration/corruption/{bit-flips,comparison,hostile}.test.ts',
  'test/integration/migration/{bitnami,spellings}.test.ts',
  'test/integration/pods/{api-server-away,orders,scaling}.test.ts',
  'test/integration/tls/{certificate-parity,reload,rotation}.test.ts',
  'test/simulation/disk/{damaged-start,follower-power}.test.ts',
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

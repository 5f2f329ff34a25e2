import { availableParallelism, totalmem } from 'node:os';
import { defineConfig } from 'vitest/config';

// npm's scripts find Node.js 26 through a link that the install script creates.
if (parseInt(process.versions.node) < 26)
  throw new Error(
    'The tests require Node.js 26. After `npm ci --ignore-scripts`, run: npm run postprepare',
  );

/** A directory in which another version of Pulumi's SDK is installed. */
const sdk = process.env['PULUMI_SDK'];

/** A worker keeps every module that it has loaded, and some tests start members. */
const WORKER_BYTES = 1.5 * 1024 ** 3;

/** One worker for each core, if the machine or its container has the memory. */
function workersThatFit(): number {
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  return Math.max(1, Math.min(availableParallelism(), Math.floor(memoryBytes / WORKER_BYTES)));
}

/**
 * Integration files in which even one case takes too long for the default run. They run only with
 * `.ci/run --all`. Prefer `variants`, which keeps the first case in the default run.
 */
export const FULL_RUN_FILES = [
  'images/npm/notices',
  'infra/chart/bitnami-values',
  'infra/chart/upgrade',
  'infra/stack/any-machine',
  'node/src/tools/cli/bitnami/entrypoint',
  'node/src/tools/cli/bitnami/root-password',
  'node/src/tools/local/clients',
  'node/src/tools/local/cluster',
  'test/chaos/advice/availability',
  'test/chaos/advice/data',
  'test/chaos/advice/one-member',
  'test/chaos/advice/small-disk',
  'test/chaos/advice/whole-cluster',
  'test/chaos/counter',
  'test/chaos/frozen-disk',
  'test/chaos/power',
  'test/chaos/preferred-leader',
  'test/chaos/progress',
  'test/chaos/slow-disk',
  'test/console/activity',
  'test/console/changes',
  'test/console/etcd',
  'test/console/history',
  'test/console/large',
  'test/console/no-quorum',
  'test/console/outage',
  'test/console/snapshot',
  'test/console/states',
  'test/integration/backup/compressed-volume',
  'test/integration/backup/compression',
  'test/integration/backup/destination-contract',
  'test/integration/backup/full-volume',
  'test/integration/backup/import',
  'test/integration/backup/keep-auth',
  'test/integration/backup/long-listing',
  'test/integration/backup/restorable',
  'test/integration/backup/s3',
  'test/integration/backup/secondary',
  'test/integration/backup/shared-destination',
  'test/integration/backup/stalls',
  'test/integration/backup/write-once-failures',
  'test/integration/backup/writes-wait',
  'test/integration/cli/mirror',
  'test/integration/client/lock-checks',
  'test/integration/client/patterns',
  'test/integration/client/restored-locks',
  'test/integration/cluster/audit',
  'test/integration/cluster/call-endings',
  'test/integration/cluster/checkpoint',
  'test/integration/cluster/configuration',
  'test/integration/cluster/lost-state',
  'test/integration/cluster/membership',
  'test/integration/corruption/comparison',
  'test/integration/corruption/diverged',
  'test/integration/corruption/mixed',
  'test/integration/corruption/partial-restore',
  'test/integration/corruption/repair',
  'test/integration/corruption/restore-damaged',
  'test/integration/declared-clients/lost-state',
  'test/integration/kubeadm/backups',
  'test/integration/kubeadm/lost-data',
  'test/integration/kubeadm/lost-nodes',
  'test/integration/kubeadm/member',
  'test/integration/limits/backpressure',
  'test/integration/local/operations',
  'test/integration/migration/flags',
  'test/integration/migration/rollback',
  'test/integration/pods/api-server-away',
  'test/integration/pods/certificates',
  'test/integration/pods/orders',
  'test/integration/pods/reverted-volumes',
  'test/integration/pods/scaling',
  'test/integration/pods/space',
  'test/integration/process/tools',
  'test/integration/standby/local',
  'test/integration/standby/roles',
  'test/integration/standby/upgrade',
  'test/integration/standby-clients/credentials',
  'test/integration/standby-clients/go',
  'test/integration/standby-clients/typescript',
  'test/integration/tls/certificate-parity',
  'test/integration/tls/live-policy',
  'test/integration/tls/provided',
  'test/integration/tls/rotation',
].map((name) => `${name}.integration.test.ts`);

const ROOTS = '{node/src,images,infra,test}/**';
const OMITTED = ['**/node_modules/**', ...(process.env['REPETITIONS'] ? [] : FULL_RUN_FILES)];

/** Integration files that keep two cores busy, or need them to be free. */
const ALONE = [
  'test/chaos/!(progress).integration.test.ts',
  'test/chaos/mixed/*.integration.test.ts',
  'test/console/!(import).integration.test.ts',
];

/**
 * NAME.TIER.test.ts belongs to that tier, and any other test file to `unit`. See test/README.md.
 */
const PROJECTS = {
  unit: {
    include: [`${ROOTS}/*.test.ts`],
    exclude: [...OMITTED, '**/*.{slow,integration,e2e}.test.ts'],
    // Sharing processes halves the run time, most of which is spent loading modules.
    isolate: false,
    maxWorkers: workersThatFit(),
    // Node.js runs the sources itself, so the workers do not wait for one Vite to transform them.
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
  slow: {
    include: [`${ROOTS}/*.slow.test.ts`],
    isolate: false,
    maxWorkers: 2,
    // No deadlines, so that CI can run them at idle priority.
    testTimeout: 3_600_000,
    hookTimeout: 3_600_000,
  },
  // They mostly wait for members to start or time out.
  integration: {
    include: [`${ROOTS}/*.integration.test.ts`],
    exclude: [...OMITTED, ...ALONE],
    maxWorkers: 3,
  },
  // Vitest sets the number of workers only for a whole project.
  'integration:alone': { include: ALONE, maxWorkers: 1 },
  // `npm run test:e2e` sets E2E for the files that share a kind cluster. The others need only
  // Pulumi's engine.
  e2e: process.env['E2E']
    ? {
        include: ['test/**/*.e2e.test.ts'],
        isolate: false,
        maxWorkers: 1,
        maxConcurrency: 2,
        testTimeout: 1_800_000,
        globalSetup: './test/e2e/cluster/kind.ts',
      }
    : { include: ['infra/**/*.e2e.test.ts'], maxWorkers: 1, testTimeout: 600_000 },
};

export default defineConfig({
  resolve: { alias: sdk ? { '@pulumi': `${sdk}/node_modules/@pulumi` } : {} },
  test: {
    // Generous, for busy machines.
    testTimeout: 120_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 60_000 } },
    setupFiles: './test/tidy/setup.ts',
    // In this order, the output ends with the result.
    reporters: ['./test/tidy/skipped-reporter.ts', 'default'],
    projects: Object.entries(PROJECTS).map(([name, options], groupOrder) => ({
      extends: true,
      test: {
        name,
        exclude: OMITTED,
        // One project at a time.
        sequence: { groupOrder },
        ...options,
      },
    })),
  },
});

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
 * NAME.TIER.test.ts belongs to that tier, and any other test file to `unit`. See test/README.md.
 */
const TIERS = {
  unit: {
    // Sharing processes halves the run time, most of which is spent loading modules.
    isolate: false,
    maxWorkers: workersThatFit(),
    // Node.js runs the sources itself, so the workers do not wait for one Vite to transform them.
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
  // No deadlines, so that CI can run them at idle priority.
  slow: { isolate: false, maxWorkers: 2, testTimeout: 3_600_000, hookTimeout: 3_600_000 },
  // They mostly wait for members to start or time out.
  integration: { maxWorkers: 3 },
  // Each keeps two cores busy, or needs them to be free.
  serial: { maxWorkers: 1 },
  extra: { maxWorkers: 1 },
  pulumi: { maxWorkers: 1, testTimeout: 600_000 },
  // They share one kind cluster, and need the environment of `npm run test:e2e`.
  e2e: process.env['E2E']
    ? {
        isolate: false,
        maxWorkers: 1,
        maxConcurrency: 2,
        testTimeout: 1_800_000,
        globalSetup: './test/e2e/cluster/kind.ts',
      }
    : { include: [] },
};

const ROOTS = '{node/src,images,infra,test}/**';
const suffixed = `**/*.{${Object.keys(TIERS).slice(1).join(',')}}.test.ts`;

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
    projects: Object.entries(TIERS).map(([name, options], groupOrder) => ({
      extends: true,
      test: {
        name,
        include: [name === 'unit' ? `${ROOTS}/*.test.ts` : `${ROOTS}/*.${name}.test.ts`],
        exclude: ['**/node_modules/**', ...(name === 'unit' ? [suffixed] : [])],
        // One tier at a time.
        sequence: { groupOrder },
        ...options,
      },
    })),
  },
});

import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import type { MemoryLimits } from '../../base/index.ts';

const MIB = 1024 ** 2;
const LAUNCHER = fileURLToPath(new URL('../../../../bin/binnacle', import.meta.url));
const PRINT = `import { memoryLimits } from '${new URL('memory-limits.ts', import.meta.url).href}';
console.log(JSON.stringify(memoryLimits())); process.exit();`;

/** The limits of a process that the launcher starts. */
function launched(nodeOptions: string): MemoryLimits {
  const hook = `--import=data:text/javascript,${encodeURIComponent(PRINT)}`;
  const env = { ...process.env, NODE_OPTIONS: `${hook} ${nodeOptions}` };
  return JSON.parse(execFileSync(LAUNCHER, ['--version'], { env }).toString()) as MemoryLimits;
}

test('the launcher gives the heap three quarters of the memory', { timeout: 60_000 }, () => {
  const { heapBytes, totalBytes } = launched('');
  expect(heapBytes / totalBytes).toBeCloseTo(0.75, 2);
});

test('a heap size in NODE_OPTIONS takes precedence', { timeout: 60_000 }, () => {
  expect(launched('--max-old-space-size=200').heapBytes).toBe(200 * MIB);
});

// Runs a target once. Coverage is left in coverage.ts.
import { Endless, begin, passedLimit } from './coverage.ts';
import { DEFAULT_MAX_ALLOCATED, DEFAULT_MAX_STEPS, type Target } from './target.ts';

/**
 * Catches slowness that the counters miss, such as regular expression backtracking. It is CPU time,
 * because CI runs the fuzzer at idle priority.
 */
const SLOW_MS = 10_000;

export interface Failure {
  /** The same for inputs that fail in the same way. */
  readonly signature: string;
  readonly error: unknown;
}

/** Returns undefined on success. Synchronous targets are not awaited. */
export function execute(
  target: Target,
  input: Uint8Array,
): Failure | undefined | Promise<Failure | undefined> {
  begin({
    maxSteps: target.maxSteps ?? DEFAULT_MAX_STEPS,
    maxAllocated: target.maxAllocated ?? DEFAULT_MAX_ALLOCATED,
  });
  const startMs = cpuMs();
  try {
    const running = target.run(input.slice());
    if (running === undefined) return excess(startMs);
    return running.then(() => excess(startMs), failureOf);
  } catch (error) {
    return failureOf(error);
  }
}

/** Checks the limits of an execution that did not throw. */
function excess(startMs: number): Failure | undefined {
  const limit = passedLimit();
  if (limit !== undefined) return failureOf(limit);
  const tookMs = cpuMs() - startMs;
  if (tookMs < SLOW_MS) return undefined;
  return { signature: 'slow', error: new Error(`took ${Math.round(tookMs)} ms of CPU time`) };
}

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

function failureOf(error: unknown): Failure {
  const cause = passedLimit() ?? error;
  return { signature: signatureOf(cause), error: cause };
}

/** The kind of error and where it was thrown. */
export function signatureOf(error: unknown): string {
  if (!(error instanceof Error)) return `thrown: ${typeof error}`;
  const frames = (error.stack ?? '').split('\n').filter((line) => /^\s+at /.test(line));
  const own = frames.find((line) => !/engine\/|node:/.test(line)) ?? '';
  const place = /[^/(\s]+:\d+(?=:\d+\)?$)/.exec(own)?.[0] ?? '';
  // An endless loop stops at any of its branches.
  if (error instanceof Endless) return 'Endless';
  return `${error.name} at ${place}`;
}

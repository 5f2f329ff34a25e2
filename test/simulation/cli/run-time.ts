// How long a process has had to do its work. CI runs simulations at idle priority, where a process
// can spend nearly all of the wall-clock time waiting for a CPU.
import { readdirSync, readFileSync } from 'node:fs';

/**
 * Starts a stopwatch that stands still while the process waits for a CPU. Without Linux's scheduler
 * statistics, it measures wall-clock time.
 */
export function startRunTime(pid: number | undefined): () => number {
  const startMs = performance.now();
  const before = schedulerTimes(pid);
  return () => {
    const { runningMs, waitingMs } = schedulerTimes(pid);
    const elapsedMs = performance.now() - startMs;
    // Threads that wait at the same time can add up to more than the elapsed time.
    return Math.max(runningMs - before.runningMs, elapsedMs - (waitingMs - before.waitingMs));
  };
}

/** The CPU time of the main thread, and the time that all threads have spent in a run queue. */
function schedulerTimes(pid: number | undefined): { runningMs: number; waitingMs: number } {
  const threads = `/proc/${pid}/task`;
  const times = { runningMs: 0, waitingMs: 0 };
  for (const id of orElse(() => readdirSync(threads), [])) {
    const fields = orElse(() => readFileSync(`${threads}/${id}/schedstat`, 'utf8'), '0 0');
    const [runningNs = 0, waitingNs = 0] = fields.split(' ').map(Number);
    if (Number(id) === pid) times.runningMs = runningNs / 1e6;
    times.waitingMs += waitingNs / 1e6;
  }
  return times;
}

/** A process or a thread can exit at any time, and other systems have no /proc. */
function orElse<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}

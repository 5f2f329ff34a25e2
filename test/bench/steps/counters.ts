/** Reads how often a process has slept, read and written, from /proc. */
import { readFileSync, readdirSync } from 'node:fs';

export const STEPS = ['mainWakeups', 'otherWakeups', 'reads', 'writes'] as const;

export type Steps = Record<(typeof STEPS)[number], number>;

export function stepsOf(pid: number): Steps {
  // A thread that is preempted has not gone to sleep, so these do not grow with other load.
  const wakeupsOf = (thread: string): number =>
    field(`/proc/${pid}/task/${thread}/status`, 'voluntary_ctxt_switches');
  const others = readdirSync(`/proc/${pid}/task`).filter((thread) => thread !== String(pid));
  return {
    mainWakeups: wakeupsOf(String(pid)),
    otherWakeups: others.reduce((sum, thread) => sum + wakeupsOf(thread), 0),
    reads: field(`/proc/${pid}/io`, 'syscr'),
    writes: field(`/proc/${pid}/io`, 'syscw'),
  };
}

/** The mean over the processes of the steps during `work`, divided by the units that it returns. */
export async function stepsDuring(
  pids: readonly number[],
  work: () => Promise<number>,
): Promise<Steps> {
  const before = pids.map(stepsOf);
  const units = await work();
  const after = pids.map(stepsOf);
  const mean = (step: keyof Steps): number => {
    const total = (all: Steps[]): number => all.reduce((sum, steps) => sum + steps[step], 0);
    return Number(((total(after) - total(before)) / pids.length / units).toFixed(1));
  };
  return {
    mainWakeups: mean('mainWakeups'),
    otherWakeups: mean('otherWakeups'),
    reads: mean('reads'),
    writes: mean('writes'),
  };
}

function field(path: string, name: string): number {
  const found = new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(readFileSync(path, 'utf8'));
  if (found === null) throw new Error(`${path} has no field ${name}`);
  return Number(found[1]);
}

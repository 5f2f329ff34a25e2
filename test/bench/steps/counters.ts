/** Reads how often a process has slept, read and written, from /proc. */
import { readdirSync } from 'node:fs';
import { field } from '../lib/measure.ts';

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

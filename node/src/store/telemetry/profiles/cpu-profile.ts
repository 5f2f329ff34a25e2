// CPU profiles of all threads, from V8's sampling profiler.
import type { Profiler } from 'node:inspector';
import type { Profile } from '../../../foundation/wire/gen/profile.ts';
import { ProfileBuilder, type CallNode, type Measure, type OwnValues } from './profile-builder.ts';
import type { InspectedThread } from './threads.ts';

const INTERVAL_MICROS = 1000;
const CPU: Measure = ['cpu', 'nanoseconds'];
/** As in Go, idle time is not counted. */
const IDLE = '(idle)';

/**
 * Samples all threads until `wait` resolves.
 * @throws Error from V8
 */
export async function cpuProfile(
  threads: readonly InspectedThread[],
  wait: () => Promise<void>,
): Promise<Profile> {
  await Promise.all(threads.map(start));
  await wait();
  const builder = new ProfileBuilder();
  let durationNanos = 0;
  for (const [i, profile] of (await Promise.all(threads.map(stop))).entries()) {
    if (profile === undefined) continue;
    durationNanos = Math.max(durationNanos, (profile.endTime - profile.startTime) * 1000);
    builder.addThread(threads[i]?.name ?? '', treeOf(profile));
  }
  const periodType = builder.measure(CPU);
  const period = INTERVAL_MICROS * 1000;
  return builder.build([['samples', 'count'], CPU], { durationNanos, periodType, period });
}

async function start(thread: InspectedThread): Promise<void> {
  await thread.post('Profiler.enable');
  await thread.post('Profiler.setSamplingInterval', { interval: INTERVAL_MICROS });
  await thread.post('Profiler.start');
}

async function stop(thread: InspectedThread): Promise<Profiler.Profile | undefined> {
  // The inspector's result for this command, or undefined if the thread has exited.
  const response = (await thread.post('Profiler.stop')) as Profiler.StopReturnType | undefined;
  await thread.post('Profiler.disable');
  return response?.profile;
}

function treeOf({ nodes, samples = [], startTime, endTime }: Profiler.Profile): CallNode {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  // Use the actual interval, because samples are delayed on a busy machine.
  const nanosEach = Math.round(((endTime - startTime) * 1000) / Math.max(1, samples.length));
  const callNode = (node: Profiler.ProfileNode): CallNode => ({
    callFrame: node.callFrame,
    children: (node.children ?? []).flatMap((id) => byId.get(id) ?? []).map(callNode),
    own: [...ticksOf(node)].map(([line, ticks]): OwnValues => ({
      line,
      values: [ticks, ticks * nanosEach],
    })),
  });
  const [root] = nodes;
  if (root === undefined) throw new Error('V8 returned a profile without a root');
  return callNode(root);
}

/** Counts samples by line. Samples without a line are stored under undefined. */
function ticksOf({ callFrame, hitCount = 0, positionTicks = [] }: Profiler.ProfileNode) {
  const byLine = new Map<number | undefined, number>();
  if (callFrame.functionName === IDLE) return byLine;
  let rest = hitCount;
  for (const { line, ticks } of positionTicks) {
    byLine.set(line, (byLine.get(line) ?? 0) + ticks);
    rest -= ticks;
  }
  if (rest > 0) byLine.set(undefined, rest);
  return byLine;
}

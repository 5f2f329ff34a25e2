// Heap profiles: which functions allocated the live objects in V8's heaps. As in Go, allocations
// are sampled from startup.
import type { HeapProfiler } from 'node:inspector';
import type { Profile } from '../../../foundation/wire/gen/profile.ts';
import { ProfileBuilder, type CallNode, type Measure } from './profile-builder.ts';
import type { InspectedThread } from './threads.ts';

/** Average bytes between samples, matching Go's runtime.MemProfileRate. */
const INTERVAL_BYTES = 512 * 1024;
const SPACE: Measure = ['space', 'bytes'];

export function startHeapSamples(thread: InspectedThread): Promise<unknown> {
  return thread.post('HeapProfiler.startSampling', { samplingInterval: INTERVAL_BYTES });
}

/**
 * V8 runs a full garbage collection first.
 * @throws Error from V8
 */
export async function heapProfile(threads: readonly InspectedThread[]): Promise<Profile> {
  const builder = new ProfileBuilder();
  for (const thread of threads) {
    // The inspector's result for this command, or undefined if the thread has exited.
    const response = (await thread.post('HeapProfiler.getSamplingProfile')) as
      HeapProfiler.GetSamplingProfileReturnType | undefined;
    if (response !== undefined) builder.addThread(thread.name, treeOf(response.profile.head));
  }
  const periodType = builder.measure(SPACE);
  return builder.build([['inuse_space', 'bytes']], { periodType, period: INTERVAL_BYTES });
}

const treeOf = (node: HeapProfiler.SamplingHeapProfileNode): CallNode => ({
  callFrame: node.callFrame,
  children: node.children.map(treeOf),
  own: node.selfSize === 0 ? [] : [{ line: undefined, values: [node.selfSize] }],
});

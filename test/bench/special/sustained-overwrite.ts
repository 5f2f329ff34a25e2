/**
 * Whether compaction keeps up with overwrites at half the maximum rate, so the file stops growing.
 */
import type { Workload } from '../lib/workload.ts';
import { loadWorkload, scaledDuration } from '../workloads/kv.ts';

export function sustainedOverwriteWorkload(): Workload {
  return {
    name: 'sustained-overwrite-1m-plain',
    group: 'sustained-overwrite',
    members: 1,
    tls: false,
    short: false,
    isLong: true,
    ownCluster: {
      flags: ['--auto-compaction-retention', '2s', '--quota-backend-bytes', '8589934592'],
    },
    ...loadWorkload(
      'sustained-overwrite',
      100,
      (scale) => Math.max(2, Math.ceil(20_000 * scale)),
      (scale) => ['--duration', scaledDuration(16, scale)],
    ),
  };
}

import type { Workload } from '../lib/workload.ts';
import { controlPlaneWorkloads } from '../apiserver/control-plane.ts';
import { apiServerStartWorkloads } from '../apiserver/start.ts';
import { failureWorkloads } from '../failures/all.ts';
import { growthWorkloads } from '../growth/all.ts';
import { largeWorkloads } from '../large/all.ts';
import { specialWorkloads } from '../special/all.ts';
import { bulkWorkloads } from './bulk.ts';
import { commandWorkloads } from './commands.ts';
import { connectWorkloads } from './connect.ts';
import { footprintWorkloads } from './footprint.ts';
import { kvWorkloads } from './kv.ts';
import { leaseWorkloads } from './lease.ts';
import { watchWorkloads } from './watch.ts';

/** Every workload, in the order in which those of one cluster run. */
export function allWorkloads(): Workload[] {
  return [
    ...footprintWorkloads(),
    ...commandWorkloads(),
    ...connectWorkloads(),
    ...kvWorkloads(),
    ...watchWorkloads(),
    ...leaseWorkloads(),
    ...bulkWorkloads(),
    ...controlPlaneWorkloads(),
    ...apiServerStartWorkloads(),
    ...failureWorkloads(),
    ...specialWorkloads(),
    ...growthWorkloads(),
    ...largeWorkloads(),
  ];
}

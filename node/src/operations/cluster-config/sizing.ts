// Defaults that grow with storage.quota, so that no operation on a full database is killed halfway.
import type { ClusterConfig } from './shape.ts';
import { AUTO, autoMemory, quantityValue, quotaBytes } from './quantity.ts';
import { withoutEmpty } from '../kubernetes/without-empty.ts';

const GIB = 2 ** 30;
const STEP_GIB = 4;

type Sized = Pick<ClusterConfig, 'storage'>;

/** The number of `stepGib` that it takes to cover the quota. */
export const quotaSteps = ({ storage }: Sized, stepGib = STEP_GIB): number =>
  Math.ceil(quotaBytes(storage.quota) / (stepGib * GIB));

/** `resources`, with `memory: auto` resolved. */
export function memberResources(config: ClusterConfig): ClusterConfig['resources'] {
  const { requests, limits } = config.resources;
  const auto = autoMemory(quotaSteps(config));
  const limit = limits.memory === AUTO ? auto.limits : limits.memory;
  const fitting = quantityValue(auto.requests) > quantityValue(limit) ? limit : auto.requests;
  const request = requests.memory === AUTO ? fitting : requests.memory;
  return { requests: { ...requests, memory: request }, limits: { ...limits, memory: limit } };
}

/** Each process takes about 65 MiB when idle, and `status` runs a second one in a member's pod. */
const MIN_MEMBER_MEMORY = '192Mi';
const MIN_JOB_MEMORY = '96Mi';

/** The memory limits with which a pod is killed even without data, by their keys. */
export function tooLittleMemory(config: ClusterConfig): [path: string, message: string][] {
  const all = [
    ['resources', config.resources, MIN_MEMBER_MEMORY],
    ['reconcile.resources', config.reconcile.resources, MIN_JOB_MEMORY],
    ['backup.resources', config.backup.resources, MIN_JOB_MEMORY],
  ] as const;
  return all.flatMap(([path, { limits }, least]): [string, string][] => {
    const limit = String(limits['memory'] ?? '');
    if (!(quantityValue(limit) < quantityValue(least))) return [];
    const unit = limit.endsWith('m')
      ? '. The suffix m means thousandths of a byte, and Mi mebibytes'
      : '';
    const message = `${limit} is too little memory for the pods to run; set ${least} or more${unit}`;
    return [[`${path}.limits.memory`, message]];
  });
}

export const DISK = 'ephemeral-storage';
/** Headroom for a few WAL segments and for database growth beyond the quota. */
const HEADROOM_MIB = 512;

/** The disk space for one copy of a full database. */
export const databaseDisk = ({ storage }: Sized): string =>
  `${Math.ceil(quotaBytes(storage.quota) / 2 ** 20) + HEADROOM_MIB}Mi`;

type Quantities = Record<string, string>;

/** A container's `resources` field, omitted if all quantities are empty. */
export function resourcesOf({ requests, limits }: ClusterConfig['backup']['resources']): {
  resources?: { requests?: Quantities; limits?: Quantities };
} {
  const amounts = (of: typeof requests) =>
    Object.fromEntries(
      Object.entries(of).flatMap(([key, amount]) => (amount === '' ? [] : [[key, String(amount)]])),
    );
  return withoutEmpty({
    resources: withoutEmpty({ requests: amounts(requests), limits: amounts(limits) }),
  });
}

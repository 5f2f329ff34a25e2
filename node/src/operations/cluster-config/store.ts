// Storage and compaction settings.
import { z } from 'zod';
import {
  annotations,
  choice,
  flag,
  labels,
  objectName,
  section,
  structural,
  wholeNumber,
} from './fields.ts';
import { quantityValue, quotaBytes, quotaSize, volumeSize } from './quantity.ts';

const DURATION = /^(\d+)(m|h|d)$/;
const COUNT = /^[1-9]\d*$/;
const MINUTES_PER_UNIT: Readonly<Record<string, number>> = { m: 1, h: 60, d: 24 * 60 };

const USUAL_QUOTA = '2GiB';
/** Stands for an unset quota until the volume size is known. Users cannot write it. */
const UNSET_QUOTA = '';

/** Mirrors binnacle.fitQuota in the chart. The other half is for the WAL and for restores. */
function defaultQuota(size: string): string {
  const sizeBytes = quantityValue(size);
  if (quotaBytes(USUAL_QUOTA) >= sizeBytes) return `${Math.floor(sizeBytes / 2 / 2 ** 20)}MiB`;
  return USUAL_QUOTA;
}

export const storage = section({
  size: volumeSize('8Gi')
    .default('8Gi')
    .describe(
      'Size of each member volume. Volumes can be expanded online. To shrink them, also raise generation.',
    ),
  templateSize: volumeSize('8Gi')
    .optional()
    .describe(
      'Size in the volumeClaimTemplate, which is immutable. Only needed with tools that render the chart without cluster access: after changing size, set this to the original size.',
    ),
  class: objectName('the name of a StorageClass')
    .default('')
    .describe(
      'StorageClass of the member volumes. Empty uses the default class. To move existing volumes to it, also raise generation.',
    ),
  templateClass: objectName('the name of a StorageClass')
    .optional()
    .describe(
      'Like templateSize: after changing class, set this to the original class, or to an empty string if none was set.',
    ),
  generation: wholeNumber('a generation, such as 2', 1, 1_000_000)
    .meta(structural)
    .default(1)
    .describe(
      "Raise to replace each member's volume, one at a time, with one of the current class, size and placement. Lowering it has no effect.",
    ),
  ephemeral: flag()
    .meta(structural)
    .default(false)
    .describe(
      'Use emptyDir instead of persistent volumes. A replaced pod recovers its data from the other members, but all data is lost if every pod is deleted. Intended for tests and Kubernetes Events. Cannot be changed after the cluster is created.',
    ),
  labels: labels()
    .default({})
    .describe(
      'Labels for the member PersistentVolumeClaims. Cannot be changed after the cluster is created.',
    ),
  annotations: annotations()
    .default({})
    .describe(
      'Annotations for the member PersistentVolumeClaims. Cannot be changed after the cluster is created.',
    ),
  quota: quotaSize()
    .default(UNSET_QUOTA)
    .meta({ default: USUAL_QUOTA })
    .describe(
      'Database size at which a member raises a NOSPACE alarm and rejects writes. If unset on a volume of 2Gi or less, half of size. The default memory, the startup probe and the backup deadline grow with it.',
    ),
  autoDefragment: flag()
    .default(true)
    .describe('Automatically defragment members, one at a time, and recover from NOSPACE alarms.'),
  dataCheck: flag()
    .default(true)
    .describe(
      "Rebuild a member whose database is damaged, and compare the members' data in the background.",
    ),
}).overwrite((values) =>
  values.quota === UNSET_QUOTA ? { ...values, quota: defaultQuota(values.size) } : values,
);

/**
 * Kubernetes cannot add volume claim templates to a StatefulSet or remove them.
 * @returns undefined if the setting matches the existing StatefulSet
 */
export function volumesProblem(haveVolumes: boolean, isEphemeral: boolean): string | undefined {
  if (haveVolumes !== isEphemeral) return undefined;
  return haveVolumes
    ? 'storage.ephemeral: is true, but the members have persistent volumes, which cannot be removed from a StatefulSet. Set it to false, or deploy a separate cluster without volumes.'
    : 'storage.ephemeral: is false, but the members were created without persistent volumes, which cannot be added to a StatefulSet. Set it to true, or restore a backup into a new cluster with volumes.';
}

/**
 * Warnings for existing claims of another size. Mirrors binnacle.compareClaims in the chart.
 * @param claims the requested sizes, by the claims' names
 */
export function claimSizeWarnings(
  { size, generation, ephemeral }: z.output<typeof storage>,
  claims: Readonly<Record<string, string>>,
): string[] {
  // After a raised generation, the reconciler replaces the claims instead.
  if (ephemeral || generation > 1) return [];
  const entries = Object.entries(claims);
  const smaller = entries.filter(([, has]) => quantityValue(has) < quantityValue(size));
  const larger = entries.filter(([, has]) => quantityValue(has) > quantityValue(size));
  const listed = (some: typeof entries) => some.map(([name, has]) => `${name} (${has})`).join(', ');
  const [smallest] = Object.values(claims).toSorted((a, b) => quantityValue(a) - quantityValue(b));
  const found: string[] = [];
  if (smaller.length > 0)
    found.push(
      `storage.size: is ${size}, so these claims will be expanded: ${listed(smaller)}; if their StorageClass does not allow that, set it to ${smallest}`,
    );
  if (larger.length > 0)
    found.push(
      `storage.size: is ${size}, but these claims are larger and cannot shrink: ${listed(larger)}; set it to their size, or raise storage.generation to replace them`,
    );
  return found;
}

export const autoCompaction = section({
  mode: choice('CompactionMode', ['none', 'periodic', 'revision'], { off: 'none' })
    .default('none')
    .describe(
      'Compaction mode. With none, history is kept until a client compacts it, as kube-apiserver does.',
    ),
  retention: z
    .union([z.string(), z.number()], {
      error: 'must be a duration, such as 1h, or a number of revisions, such as 1000',
    })
    .optional()
    .describe(
      'History to keep: a duration (30m, 1h, 7d) or a number of hours for periodic, or a number of revisions for revision (1000).',
    ),
});

/** Why the retention does not match the mode, or undefined if it does. */
export function retentionProblem({
  mode,
  retention,
}: z.output<typeof autoCompaction>): string | undefined {
  if (mode === 'periodic' && ![DURATION, COUNT].some((form) => form.test(String(retention))))
    return 'must be a duration in m, h or d with mode: periodic, such as 1h, or a number of hours';
  if (mode === 'revision' && !COUNT.test(String(retention)))
    return 'must be a number of revisions with mode: revision, such as 1000';
  if (mode === 'none' && retention !== undefined)
    return 'has no effect with mode: none; remove it, or set mode to periodic or revision';
  return undefined;
}

/**
 * Values for --auto-compaction-mode and --auto-compaction-retention. Uses minutes because Go
 * durations have no day unit.
 */
export function compactionFlags(config: {
  readonly autoCompaction: z.output<typeof autoCompaction>;
}): { mode: string; retention: string } {
  const { mode, retention } = config.autoCompaction;
  if (mode === 'none') return { mode: 'periodic', retention: '0' };
  if (mode === 'revision') return { mode, retention: String(retention) };
  const match = DURATION.exec(String(retention));
  if (match === null) return { mode, retention: `${Number(retention) * 60}m` };
  return { mode, retention: `${Number(match[1]) * (MINUTES_PER_UNIT[match[2]!] ?? 1)}m` };
}

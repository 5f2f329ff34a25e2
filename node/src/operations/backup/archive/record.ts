// A timeline's record: whose history it is, and why it began. Each base backup holds a copy,
// because a lifecycle rule expires the object long before the timeline ends.
import { z } from 'zod';
import { messageOf } from '../../../foundation/base/index.ts';
import { isRestored } from '../../../foundation/client/archive-summary.ts';
import { parseJsonRecord } from '../../../foundation/platform/json-record.ts';
import type { Destination } from '../destinations/destination.ts';
import { BackupError, unlessImmutable } from '../errors.ts';
import type { Manifest } from '../manifest.ts';
import { ownerText } from '../owner.ts';
import type { BaseLink, TimelineRecord } from './base-link.ts';
import { timelineObject } from './names.ts';

const point = z.object({ index: z.int(), id: z.string(), timeMs: z.int(), revision: z.int() });

const essentials = z.object({
  format: z.literal(1),
  id: z.string(),
  cluster: z.object({ name: z.string(), id: z.string() }),
  installation: z.object({ id: z.string(), epoch: z.int() }).optional(),
  start: point,
});

/** Drops the other fields of a timeline. */
export function recordOf(timeline: TimelineRecord): TimelineRecord {
  const { format, id, cluster, installation, reason, previous, previousEndIndex, start } = timeline;
  return { format, id, cluster, installation, reason, previous, previousEndIndex, start };
}

export async function writeRecord(destination: Destination, record: TimelineRecord): Promise<void> {
  const text = `${JSON.stringify(record, undefined, 2)}\n`;
  await unlessImmutable(destination.put(timelineObject(record.id), Buffer.from(text)));
}

/** @throws BackupError Damaged, NotFound, Destination */
export async function readRecord(destination: Destination, id: string): Promise<TimelineRecord> {
  const object = timelineObject(id);
  const text = Buffer.from(await destination.get(object)).toString('utf8');
  try {
    const found = parseJsonRecord(essentials, text).id;
    if (found !== id) throw new Error(`it belongs to timeline ${found}`);
  } catch (error) {
    throw new BackupError(
      'Damaged',
      `${object} is not a valid timeline record: ${messageOf(error)}`,
    );
  }
  return recordOf(JSON.parse(text) as TimelineRecord); // just checked
}

/**
 * The record as the timeline's base backups have it; undefined if there is none.
 * @param backups newest first
 * @param earlier the records before this one
 */
export function recordFromBases(
  id: string,
  backups: readonly Manifest[],
  earlier: readonly TimelineRecord[],
): TimelineRecord | undefined {
  const bases = backups.filter((backup) => isBaseOf(backup, id));
  const copy = bases
    .map(({ archive }) => archive.record)
    .find((one) => essentials.safeParse(one).data?.id === id);
  const oldest = bases.at(-1);
  if (copy !== undefined || oldest === undefined) return copy && recordOf(copy);
  // Without a copy, assume nothing that would let this timeline replace an earlier one unnoticed.
  const { cluster, archive } = oldest;
  const previous = earlier.findLast((one) => ownerText(one.cluster) === ownerText(cluster));
  const reason =
    previous === undefined ? 'first' : isRestored(archive.start) ? 'diverged' : 'unrelated';
  return { format: 1, id, cluster, reason, previous: previous?.id ?? null, start: archive.start };
}

export function isBaseOf(
  backup: Manifest,
  timeline: string,
): backup is Manifest & { readonly archive: BaseLink } {
  const { archive } = backup;
  return archive?.timeline === timeline && isPoint(archive.start) && isPoint(archive.end);
}

const isPoint = (value: unknown): boolean => point.safeParse(value).success;

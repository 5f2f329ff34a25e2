// Stores a cluster's policy at its destination. Each rule has its own numbered objects, which are
// written once, so this works on immutable storage. The highest number applies. If two commands
// have written that number, the stricter value does.
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { messageOf } from '../../../foundation/base/index.ts';
import { jsonRecordIn } from '../../../foundation/platform/json-record.ts';
import {
  objectsBetween,
  type Destination,
  type StoredObject,
} from '../destinations/destination.ts';
import { BackupError, isBackupError, unlessImmutable } from '../errors.ts';
import { ownerText, type Owner } from '../owner.ts';

export interface Rule<T> {
  readonly name: 'retention' | 'window' | 'keys';
  readonly schema: z.ZodType<T>;
  readonly stricter: (a: T, b: T) => T;
}

/** One cluster's part of a destination. */
export interface Place {
  readonly destination: Destination;
  readonly owner: Owner;
  readonly note?: ((line: string) => void) | undefined;
}

export interface Recorded<T> {
  /** Undefined if the destination has no record of the rule. */
  readonly value: T | undefined;
  /** Oldest first. */
  readonly objects: readonly StoredObject[];
}

/** There is no extension, because scripts take every `*.json` object for a manifest. */
const SUFFIX = /-(\d{9})-[0-9a-f]{16}$/;
/** Another command may replace an object between the listing and the read. */
const MAX_READS = 3;

const digestOf = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 16);
const numberOf = (object?: StoredObject): number =>
  Number(SUFFIX.exec(object?.name ?? '')?.[1] ?? 0);
const prefixOf = (owner: Owner, { name }: Pick<Rule<unknown>, 'name'>): string =>
  `policy-${digestOf(ownerText(owner))}-${name}`;

/** @throws BackupError Destination */
export async function listRule(
  { destination, owner }: Place,
  rule: Pick<Rule<unknown>, 'name'>,
): Promise<StoredObject[]> {
  const prefix = prefixOf(owner, rule);
  const objects: StoredObject[] = [];
  for await (const object of objectsBetween(destination.openListing(), prefix, `${prefix}.`))
    if (SUFFIX.exec(object.name)?.index === prefix.length) objects.push(object);
  return objects;
}

/** @throws BackupError Destination; Damaged if the record is invalid or has a newer format */
export async function readRule<T>(place: Place, rule: Rule<T>): Promise<Recorded<T>> {
  for (let reads = 1; ; reads++) {
    const objects = await listRule(place, rule);
    const newest = objects.filter((one) => numberOf(one) === numberOf(objects.at(-1)));
    try {
      const values = await Promise.all(newest.map(({ name }) => valueIn(place, name, rule)));
      const [first, ...others] = values;
      return { value: first === undefined ? first : others.reduce(rule.stricter, first), objects };
    } catch (error) {
      if (!isBackupError(error, 'NotFound') || reads === MAX_READS) throw error;
    }
  }
}

async function valueIn<T>({ destination }: Place, object: string, rule: Rule<T>): Promise<T> {
  const text = Buffer.from(await destination.get(object)).toString();
  const record = jsonRecordIn(z.object({ format: z.literal(1), value: rule.schema }), text);
  if (record !== undefined) return record.value;
  throw new BackupError(
    'Damaged',
    `cannot read the backup policy at ${destination.label}: ${object} is damaged, or a newer version wrote it. Use that version, or delete the object`,
  );
}

/**
 * Does nothing if the value is recorded already. A failure is only reported, because a full volume
 * must still be pruned, and the next command tries again.
 */
export async function recordRule<T>(
  { destination, owner, note }: Place,
  rule: Rule<T>,
  { value: before, objects }: Recorded<T>,
  value: T,
): Promise<void> {
  if (JSON.stringify(value) === JSON.stringify(before)) return;
  const text = `${JSON.stringify({ format: 1, cluster: ownerText(owner), value })}\n`;
  const number = String(numberOf(objects.at(-1)) + 1).padStart(9, '0');
  const object = `${prefixOf(owner, rule)}-${number}-${digestOf(text)}`;
  try {
    await unlessImmutable(destination.put(object, Buffer.from(text)));
  } catch (error) {
    if (!isBackupError(error)) throw error;
    return note?.(`warning: cannot record the backup policy: ${messageOf(error)}`);
  }
  // Older numbers have no effect, so it does not matter if they are locked or may not be deleted.
  try {
    for (const old of objects) await destination.remove(old.name);
  } catch (error) {
    if (!isBackupError(error)) throw error;
  }
}

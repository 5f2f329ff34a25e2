// A restore records at the destination which revision it continues from. If the restored cluster is
// lost before its first backup, the next restore would otherwise issue the same revisions again.
// An object's name holds the whole record, so that it is never replaced and one listing reads all.
import { createHash } from 'node:crypto';
import { objectsBetween, type Destination } from './destinations/destination.ts';
import { unlessImmutable } from './errors.ts';

const OBJECT = /^revision-(?<revision>\d{16})-(?<restore>[0-9a-f]{8})-(?<member>[0-9a-f]{8})$/;

export interface IssuedRevision {
  readonly object: string;
  readonly revision: number;
  /** Tags, from `tagOf`. */
  readonly restore: string;
  readonly member: string;
}

export const tagOf = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 8);

/**
 * In ascending order.
 * @throws BackupError Destination
 */
export async function issuedRevisions(destination: Destination): Promise<IssuedRevision[]> {
  const found: IssuedRevision[] = [];
  const listing = destination.openListing();
  for await (const { name } of objectsBetween(listing, 'revision-', 'revision.')) {
    const { revision, restore = '', member = '' } = OBJECT.exec(name)?.groups ?? {};
    if (revision) found.push({ object: name, revision: Number(revision), restore, member });
  }
  return found;
}

/**
 * Also deletes the records of lower revisions.
 * @param restore identifies a restore whose `members` may be written by separate commands
 * @throws BackupError Destination
 */
export async function recordRevision(
  destination: Destination,
  revision: number,
  restore: string,
  members: Iterable<string>,
): Promise<void> {
  const prefix = `revision-${String(revision).padStart(16, '0')}-${tagOf(restore)}`;
  for (const member of members)
    await unlessImmutable(destination.put(`${prefix}-${tagOf(member)}`, Buffer.from('\n')));
  for (const earlier of await issuedRevisions(destination))
    if (earlier.revision < revision) await unlessImmutable(destination.remove(earlier.object));
}

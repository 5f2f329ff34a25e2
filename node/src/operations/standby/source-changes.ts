// Decides when a member must load its source's catalog again. That reads every manifest, whereas
// noticing a change takes a listing or two, however old the archive is.
import { backoffDelayMs, type Clock } from '../../foundation/base/index.ts';
import type { ArchiveSource } from '../backup/archive/ranges.ts';
import { listBackupObjects } from '../backup/catalog.ts';
import {
  objectsBetween,
  type Listing,
  type StoredObject,
} from '../backup/destinations/destination.ts';
import { keyIdsOf } from '../backup/encryption.ts';

/** A base backup is completed, or fails its verification, while it is among the newest. */
const WATCHED_OBJECTS = 30;
/** For what the watched names do not show, such as a segment that was listed late. */
const FIRST_RETRY_MS = 10_000;
const LONGEST_RETRY_MS = 60 * 60_000;

export class SourceChanges {
  private readonly clock: Clock;
  /** What the last choice depended on, apart from backups. */
  private facts: string | undefined;
  /** Undefined while the copy follows, because it then needs no backup. */
  private backups: { readonly after: string; readonly versions: string } | undefined;
  private retries = 0;
  private retryDueMs = Infinity;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /**
   * Returns whether the last choice may be outdated. If so, the caller makes a new one.
   * @param known what else the choice depends on, such as where the copy is stuck
   * @throws BackupError Destination
   */
  async isChoiceDue({ destination, key }: ArchiveSource, known = ''): Promise<boolean> {
    const listing = destination.openListing();
    let facts = [known, ...keyIdsOf(key)].join();
    for await (const { name } of objectsBetween(listing, 'timeline-', 'timeline.')) facts += name;
    const isSame = facts === this.facts && (await this.hasSameBackups(listing));
    if (isSame && this.clock.monotonicMs() < this.retryDueMs) return false;
    const objects = await listBackupObjects(listing);
    const after = objects.at(-WATCHED_OBJECTS)?.name ?? '';
    this.backups = { after, versions: await versionsAfter(listing, after) };
    this.facts = facts;
    this.retries = isSame ? this.retries + 1 : 0;
    const delayMs = backoffDelayMs(this.retries, FIRST_RETRY_MS, LONGEST_RETRY_MS);
    this.retryDueMs = this.clock.monotonicMs() + delayMs;
    return true;
  }

  /** The copy follows its source, so only a new timeline or a failure needs another choice. */
  settle(): void {
    this.backups = undefined;
    this.retryDueMs = Infinity;
  }

  /** Makes the next choice due at once. */
  forget(): void {
    this.facts = undefined;
  }

  private async hasSameBackups(listing: Listing): Promise<boolean> {
    const { backups } = this;
    return !backups || backups.versions === (await versionsAfter(listing, backups.after));
  }
}

/** The names of backups start with a digit. */
async function versionsAfter(listing: Listing, after: string): Promise<string> {
  const objects = await listing(after, 2 * WATCHED_OBJECTS);
  return objects
    .filter(({ name }) => name < ':')
    .map(versionOf)
    .join();
}

const versionOf = ({ name, bytes, modifiedAtMs }: StoredObject): string =>
  `${name} ${bytes} ${modifiedAtMs}`;

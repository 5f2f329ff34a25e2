// The archiver's periodic check that the latest point can still be restored. It lists what a
// restore would list, and reads the objects that are new or have changed.
import { messageOf } from '../../../foundation/base/index.ts';
import { catalogOf, listBackupObjects } from '../catalog.ts';
import type { Destination, StoredObject } from '../destinations/destination.ts';
import { keyIdsOf } from '../encryption.ts';
import { isBackupError } from '../errors.ts';
import { manifestObject } from '../manifest.ts';
import { checkStoredData } from '../stored-data.ts';
import { TimelineLoader } from './catalog.ts';
import type { ArchiveContext } from './context.ts';
import type { Point } from './names.ts';
import type { TimelineRecord } from './base-link.ts';
import { markDamaged, readSegment } from './segment.ts';
import { baseFor, gapReason, withKeys, type BaseBackup, type Segment } from './timeline.ts';

/**
 * On a volume, each check also reads this much again, least recently read first. That finds damage
 * that changes neither an object's size nor its time.
 */
const REREAD = { bytes: 64 * 1024 ** 2, objects: 1_000 };
/** Objects that a check has not read within this time are left for the next check. */
const READING_MS = 40_000;

/** The base backup that a restore of the latest point would use, or why there is none. */
export type Verdict = { readonly base: BaseBackup } | { readonly problem: string };

interface Needed extends Omit<StoredObject, 'name'> {
  readonly object: string;
  /** Of a base backup. Reading a compressed one takes as long as if it had this size. */
  readonly snapshotBytes?: number;
}

const costOf = ({ bytes, snapshotBytes = 0 }: Needed): number => Math.max(bytes, snapshotBytes);

export class ArchiveCheck {
  private readonly context: ArchiveContext;
  private readonly record: TimelineRecord;
  /** The size and time that each object had when it was read, least recently read first. */
  private readonly versions = new Map<string, string>();
  /** Cached manifests, by name and version. */
  private manifests = new Map<string, Uint8Array>();
  /** The damaged objects, including those whose damage marker could not be written. */
  private readonly damaged = new Set<string>();

  constructor(context: ArchiveContext, record: TimelineRecord) {
    this.context = context;
    this.record = record;
  }

  /**
   * @param known base backups before this one are not considered
   * @throws BackupError Destination
   */
  async run(known: BaseBackup, tail: Point): Promise<Verdict> {
    const { destination } = this.context;
    const listing = destination.openListing();
    const objects = await listBackupObjects(listing, (name) => name >= known.name);
    const catalog = await catalogOf(this.manifestsAmong(objects), objects);
    const scope = { budget: 0, savesRequests: true, damaged: this.damaged };
    const loaded = await new TimelineLoader(listing, catalog, scope).load(this.record);
    const timeline = withKeys(loaded, keyIdsOf(await this.context.key()));
    // A base backup that a second archiver has just added can end after this one's tail.
    const end = timeline.bases.at(-1)?.archive.end ?? tail;
    const base = baseFor(timeline, Math.max(tail.index, end.index));
    if (base === undefined) {
      const span = { fromIndex: known.archive.start.index, toIndex: tail.index };
      return { problem: gapReason(timeline, span) };
    }
    const stored = (name: string) => objects.find((object) => object.name === name)!;
    const data = {
      ...stored(base.data.object),
      object: base.data.object,
      snapshotBytes: base.snapshot.bytes,
    };
    // Saving computed the checksum, so a large snapshot is read only if it has changed since.
    const isAsSaved = data.modifiedAtMs <= stored(manifestObject(base.name)).modifiedAtMs;
    if (isAsSaved && costOf(data) > REREAD.bytes && !this.versions.has(data.object))
      this.versions.set(data.object, versionOf(data));
    const segments = timeline.segments.filter(
      ({ first, last }) => last.index > base.archive.start.index && first.index < tail.index,
    );
    const deadlineMs = this.context.clock.monotonicMs() + READING_MS;
    for (const object of this.dueAmong([data, ...segments])) {
      if (this.context.clock.monotonicMs() > deadlineMs) break;
      if (!('first' in object)) {
        const { key, clock, note } = this.context;
        const problem = await checkStoredData(
          { destination, key: await key(), note },
          base,
          new Date(clock.wallMs()),
        );
        if (problem !== undefined) return { problem };
      } else if (!(await this.isIntact(object))) {
        // Check again, because other segments may cover the entries of the damaged one.
        return this.run(known, tail);
      }
      this.versions.delete(object.object);
      this.versions.set(object.object, versionOf(object));
    }
    return { base };
  }

  /** Reads only the manifests that have changed since the last check. */
  private manifestsAmong(objects: readonly StoredObject[]): Pick<Destination, 'get'> {
    const { destination, settings } = this.context;
    if (settings.rereads === true) return destination;
    const before = this.manifests;
    this.manifests = new Map();
    return {
      get: async (name) => {
        const version = `${name} ${versionOf(objects.find((object) => object.name === name)!)}`;
        const bytes = before.get(version) ?? (await destination.get(name));
        this.manifests.set(version, bytes);
        return bytes;
      },
    };
  }

  /** The objects to read: changed ones first, then new ones, then some of the others. */
  private dueAmong<T extends Needed>(needed: readonly T[]): T[] {
    const byName = new Map(needed.map((one) => [one.object, one]));
    const { rereads = false } = this.context.settings;
    const changed: T[] = [];
    const again: T[] = [];
    let bytes = 0;
    for (const [name, version] of this.versions) {
      const object = byName.get(name);
      if (object === undefined) this.versions.delete(name);
      else if (versionOf(object) !== version) changed.push(object);
      else if (
        rereads &&
        costOf(object) <= REREAD.bytes &&
        bytes < REREAD.bytes &&
        again.length < REREAD.objects
      ) {
        again.push(object);
        bytes += costOf(object);
      }
    }
    return [...changed, ...needed.filter(({ object }) => !this.versions.has(object)), ...again];
  }

  private async isIntact(segment: Segment): Promise<boolean> {
    const { destination, key, note } = this.context;
    try {
      await readSegment(destination, segment, await key());
      return true;
    } catch (error) {
      // The segment was merged since the listing. If it is really missing, the next listing shows
      // that.
      if (isBackupError(error, 'NotFound')) return true;
      if (!isBackupError(error, 'Damaged')) throw error;
      note(`${segment.object} is damaged`);
      this.damaged.add(segment.object);
      await markDamaged(destination, segment.object).catch((failure) => note(messageOf(failure)));
      return false;
    }
  }
}

function versionOf({ bytes, modifiedAtMs }: Omit<StoredObject, 'name'>): string {
  return `${bytes} ${modifiedAtMs}`;
}

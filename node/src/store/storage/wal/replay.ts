// Replays the WAL, from the segment that covers a snapshot's index to the end.
import { assert } from '../../../foundation/base/assert.ts';
import { equalBytes } from '../../../foundation/base/bytes.ts';
import type { Logger } from '../../../foundation/base/logger.ts';
import type { Disk } from '../../../foundation/base/world.ts';
import { Entry, HardState } from '../../../foundation/wire/gen/raft.ts';
import { Snapshot } from '../../../foundation/wire/gen/record.ts';
import { WalMismatchError } from './errors.ts';
import { RecordType, type SegmentName } from './format.ts';
import { SegmentReader } from './segment-reader.ts';
import {
  type WalEnd,
  type VerifiedSegments,
  NONE_VERIFIED,
  listSegments,
  checkSequence,
  readSegments,
  decodeData,
} from './segments.ts';

/** The state recovered from the WAL. */
export interface WalState {
  metadata: Uint8Array;
  hardState: HardState;
  /**
   * Consecutive entries after the snapshot. Those after hardState.commit may still be overwritten.
   */
  entries: Entry[];
}

/**
 * Reads everything after the snapshot without modifying the disk.
 * @throws WalCorruptError
 * @throws WalMismatchError if the WAL has no record of the snapshot
 */
export async function replay(
  disk: Disk,
  directory: string,
  snapshot: { readonly index: number; readonly term: number },
  logger: Logger,
  sound: VerifiedSegments = NONE_VERIFIED,
): Promise<{ state: WalState; end: WalEnd }> {
  const segments = await selectSegments(disk, directory, snapshot.index, logger);
  const collector = new Collector(directory, snapshot);
  const visit = (reader: SegmentReader): void => collector.visit(reader);
  const end = await readSegments(disk, directory, segments, visit, sound);
  if (!collector.isSnapshotFound)
    throw new WalMismatchError(
      directory,
      `it has no record of the snapshot at index ${snapshot.index}, term ${snapshot.term}`,
    );
  // A gap on disk has already been reported as corruption.
  assert(
    collector.state.entries.every(({ index }, at) => index === snapshot.index + 1 + at),
    'replayed entries are consecutive and follow the snapshot',
  );
  assert(
    collector.lastIndex >= (collector.state.entries.at(-1)?.index ?? 0),
    'the next save can continue the replayed entries',
  );
  return { state: collector.state, end: { ...end, lastIndex: collector.lastIndex } };
}

async function selectSegments(
  disk: Disk,
  directory: string,
  index: number,
  logger: Logger,
): Promise<SegmentName[]> {
  const segments = await listSegments(disk, directory, logger);
  const first = segments.findLastIndex((segment) => segment.index <= index);
  if (first === -1)
    throw new WalMismatchError(
      directory,
      segments.length === 0 ? 'it has no segment' : `it begins after the snapshot index ${index}`,
    );
  const selected = segments.slice(first);
  checkSequence(directory, selected);
  return selected;
}

/**
 * Builds the state from the records. It drops entries after the snapshot that were invalidated by
 * an overwrite at or below its index, or by a received snapshot. A log that ended in such an old
 * term would vote for candidates that lack the snapshot's entries (Raft paper, section 5.4.1).
 */
class Collector {
  readonly state: WalState = {
    metadata: new Uint8Array(0),
    hardState: HardState.create(),
    entries: [],
  };
  lastIndex = 0;
  isSnapshotFound = false;
  private readonly directory: string;
  private readonly start: { readonly index: number; readonly term: number };
  private hasMetadata = false;
  /** Term of the entry at the snapshot's index, if the WAL contains it. */
  private termAtStart: number | undefined;

  constructor(directory: string, start: { readonly index: number; readonly term: number }) {
    this.directory = directory;
    this.start = start;
  }

  visit(reader: SegmentReader): void {
    if (reader.type === RecordType.Entry) this.addEntry(reader);
    else if (reader.type === RecordType.State) this.state.hardState = decodeData(reader, HardState);
    else if (reader.type === RecordType.Metadata) this.setMetadata(reader);
    else if (reader.type === RecordType.Snapshot) this.addSnapshot(decodeData(reader, Snapshot));
  }

  private addEntry(reader: SegmentReader): void {
    const entry = decodeData(reader, Entry);
    this.lastIndex = entry.index;
    const { entries } = this.state;
    if (entry.index <= this.start.index) {
      entries.length = 0;
      this.termAtStart = entry.index === this.start.index ? entry.term : undefined;
      return;
    }
    const place = entry.index - this.start.index - 1;
    if (place > entries.length)
      reader.fail(
        `entry ${entry.index} follows entry ${this.start.index + entries.length}`,
        reader.recordOffset,
      );
    // An entry overwrites the one at its index and truncates all later ones (Raft paper, figure 7).
    entries.length = place;
    entries.push(entry);
    reader.keepChunk(); // the entry's data is a view
  }

  private setMetadata(reader: SegmentReader): void {
    if (this.hasMetadata && !equalBytes(this.state.metadata, reader.data))
      reader.fail('its metadata differs from that of the previous segment', reader.recordOffset);
    this.hasMetadata = true;
    this.state.metadata = reader.data.slice();
  }

  private addSnapshot(snapshot: Snapshot): void {
    if (snapshot.index > this.lastIndex) this.lastIndex = snapshot.index;
    if (snapshot.index !== this.start.index) return;
    if (snapshot.term !== this.start.term)
      throw new WalMismatchError(
        this.directory,
        `its snapshot at index ${snapshot.index} has term ${snapshot.term}, not ${this.start.term}`,
      );
    this.isSnapshotFound = true;
    // A local snapshot matches an entry in the log. One received from the leader replaces the log.
    if (this.termAtStart !== snapshot.term) this.state.entries.length = 0;
  }
}

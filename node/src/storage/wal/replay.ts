// Reads a log through: from the segment that may hold what follows a snapshot to the end of the last one.
import { equalBytes } from '../../base/bytes.ts';
import type { Logger } from '../../base/logger.ts';
import type { Disk } from '../../base/world.ts';
import { Entry, HardState } from '../../wire/gen/raft.ts';
import { Snapshot } from '../../wire/gen/record.ts';
import { WalMismatchError } from './errors.ts';
import { RecordType, type SegmentName } from './format.ts';
import { SegmentReader } from './segment-reader.ts';
import {
  type WalEnd,
  type SoundSegments,
  NONE_SOUND,
  listSegments,
  checkSequence,
  readSegments,
  decodeData,
} from './segments.ts';

/** What a member's log held. */
export interface WalState {
  metadata: Uint8Array;
  hardState: HardState;
  /** Entries after the snapshot, one index after the other; those beyond hardState.commit may be overwritten yet. */
  entries: Entry[];
}

/**
 * Reads what follows the snapshot. Changes nothing on the disk.
 * @throws WalCorruptError
 * @throws WalMismatchError when the log does not know the snapshot
 */
export async function replay(
  disk: Disk,
  folder: string,
  snapshot: { readonly index: number; readonly term: number },
  logger: Logger,
  sound: SoundSegments = NONE_SOUND,
): Promise<{ state: WalState; end: WalEnd }> {
  const segments = await selectSegments(disk, folder, snapshot.index, logger);
  const collector = new Collector(folder, snapshot);
  const visit = (reader: SegmentReader): void => collector.visit(reader);
  const end = await readSegments(disk, folder, segments, visit, sound);
  if (!collector.isSnapshotFound)
    throw new WalMismatchError(
      folder,
      `it has no record of the snapshot at index ${snapshot.index}, term ${snapshot.term}`,
    );
  return { state: collector.state, end: { ...end, lastIndex: collector.lastIndex } };
}

async function selectSegments(
  disk: Disk,
  folder: string,
  index: number,
  logger: Logger,
): Promise<SegmentName[]> {
  const segments = await listSegments(disk, folder, logger);
  const first = segments.findLastIndex((segment) => segment.index <= index);
  if (first === -1)
    throw new WalMismatchError(
      folder,
      segments.length === 0 ? 'it has no segment' : `it begins after the snapshot index ${index}`,
    );
  const selected = segments.slice(first);
  checkSequence(folder, selected);
  return selected;
}

/**
 * Builds the state from the records, as ReadAll in etcd's wal.go does. What etcd leaves behind the snapshot, entries that
 * were overwritten at its index or below, or that a received snapshot replaced, goes: a log that ends in an old term
 * would vote for candidates that lack what the snapshot has (Raft paper, 5.4.1).
 */
class Collector {
  readonly state: WalState = {
    metadata: new Uint8Array(0),
    hardState: HardState.create(),
    entries: [],
  };
  lastIndex = 0;
  isSnapshotFound = false;
  private readonly folder: string;
  private readonly start: { readonly index: number; readonly term: number };
  private hasMetadata = false;
  /** Term of the entry at the snapshot's index, when it is in the log. */
  private termAtStart: number | undefined;

  constructor(folder: string, start: { readonly index: number; readonly term: number }) {
    this.folder = folder;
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
    // An entry replaces the one at its index and takes away all behind it (figure 7 of the Raft paper).
    entries.length = place;
    entries.push(entry);
    reader.keepChunk(); // the entry's data is a view
  }

  private setMetadata(reader: SegmentReader): void {
    if (this.hasMetadata && !equalBytes(this.state.metadata, reader.data))
      reader.fail('its metadata differs from that of the segment before', reader.recordOffset);
    this.hasMetadata = true;
    this.state.metadata = reader.data.slice();
  }

  private addSnapshot(snapshot: Snapshot): void {
    if (snapshot.index > this.lastIndex) this.lastIndex = snapshot.index;
    if (snapshot.index !== this.start.index) return;
    if (snapshot.term !== this.start.term)
      throw new WalMismatchError(
        this.folder,
        `its snapshot at index ${snapshot.index} has term ${snapshot.term}, not ${this.start.term}`,
      );
    this.isSnapshotFound = true;
    // One of this member's own is taken of an entry in its log; one that the leader sent replaces the log.
    if (this.termAtStart !== snapshot.term) this.state.entries.length = 0;
  }
}

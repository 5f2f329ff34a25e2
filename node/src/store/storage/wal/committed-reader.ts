// Reads committed entries from the log's files while the log is being written.
//
// The files also hold entries that were overwritten later, and entries that a snapshot from the
// leader replaced. An entry is therefore returned only after a later record has proved that it is
// committed.
import { assert } from '../../../foundation/base/assert.ts';
import type { Disk } from '../../../foundation/base/world.ts';
import { Entry, HardState } from '../../../foundation/wire/gen/raft.ts';
import { Snapshot } from '../../../foundation/wire/gen/record.ts';
import { RecordType, parseSegmentName } from './format.ts';
import { SegmentReader } from './segment-reader.ts';
import { decodeData } from './segments.ts';

type EntryId = Pick<Entry, 'index' | 'term'>;

/** Where an entry's record starts, and the checksum before it. */
interface Position {
  readonly index: number;
  readonly name: string;
  readonly offset: number;
  readonly crc: number | undefined;
}

export class CommittedReader {
  private readonly disk: Disk;
  private readonly directory: string;
  /**
   * The last entry that was returned: a caller that starts there again does not scan the file from
   * its beginning.
   */
  private last: Position | undefined;

  constructor(disk: Disk, directory: string) {
    this.disk = disk;
    this.directory = directory;
  }

  /**
   * Consecutive entries from `fromIndex` up to at most `to`, which is committed; after two entries
   * it stops at about `maxBytes`. Empty if the files do not have the first one.
   * @throws WalCorruptError, or an error of the disk, if fewer than two entries could be read
   */
  async read(fromIndex: number, to: EntryId, maxBytes: number): Promise<Entry[]> {
    const files = (await this.disk.list(this.directory)).flatMap(
      (name) => parseSegmentName(name) ?? [],
    );
    const last = this.last?.index === fromIndex ? this.last : undefined;
    const resumed = files.findIndex(({ name }) => name === last?.name);
    const first = resumed >= 0 ? resumed : files.findLastIndex(({ index }) => index <= fromIndex);
    if (first < 0) return [];
    const scan = new Scan(fromIndex, to, maxBytes);
    try {
      for (const { name } of files.slice(first)) {
        await this.scanFile(name, scan, name === last?.name ? last : undefined);
        if (scan.isDone) break;
      }
    } catch (error) {
      // The next call starts at the last entry that could be read, and reports the error.
      if (scan.committed < 2) throw error;
    }
    this.last = scan.positions[scan.committed - 1];
    const entries = scan.entries.slice(0, scan.committed);
    assert(
      entries.every(({ index }, at) => index === fromIndex + at),
      'entries read from the files are consecutive',
    );
    return entries;
  }

  private async scanFile(name: string, scan: Scan, from: Position | undefined): Promise<void> {
    const path = `${this.directory}/${name}`;
    const file = await this.disk.open(path, 'read');
    try {
      const reader = new SegmentReader(path, file, from?.crc, true);
      reader.position = from?.offset ?? 0;
      while (!scan.isDone) {
        const { crc } = reader;
        const step = reader.next();
        if (step === 'fill') await reader.fill();
        else if (step === 'record') scan.visit(reader, name, crc);
        else return;
      }
    } finally {
      await file.close();
    }
  }
}

class Scan {
  readonly entries: Entry[] = [];
  readonly positions: Position[] = [];
  /** How many of `entries` are known to be committed. */
  committed = 0;
  isDone = false;
  private committedBytes = 0;
  /**
   * The index of a snapshot that replaces the uncommitted entries, unless the member crashed before
   * it took effect.
   */
  private replacedAt = Infinity;
  private readonly fromIndex: number;
  private readonly to: EntryId;
  private readonly maxBytes: number;

  constructor(fromIndex: number, to: EntryId, maxBytes: number) {
    this.fromIndex = fromIndex;
    this.to = to;
    this.maxBytes = maxBytes;
  }

  visit(reader: SegmentReader, name: string, crc: number | undefined): void {
    if (reader.type === RecordType.Entry) this.addEntry(reader, name, crc);
    else if (reader.type === RecordType.State) this.commit(decodeData(reader, HardState).commit);
    else if (reader.type === RecordType.Snapshot) this.addSnapshot(decodeData(reader, Snapshot));
  }

  private addEntry(reader: SegmentReader, name: string, crc: number | undefined): void {
    const entry = decodeData(reader, Entry);
    const place = entry.index - this.fromIndex;
    if (entry.index <= this.replacedAt) this.replacedAt = Infinity;
    if (place > this.entries.length || entry.index > this.replacedAt) {
      this.isDone = true;
      return;
    }
    // An entry overwrites the one at its index and all after it.
    this.entries.length = this.positions.length = Math.max(0, place);
    if (place < 0) return;
    this.entries.push(entry);
    this.positions.push({ index: entry.index, name, offset: reader.recordOffset, crc });
    reader.keepChunk();
    // The commit index in the files may lag.
    if (entry.index === this.to.index && entry.term === this.to.term) this.commit(entry.index);
  }

  private addSnapshot({ index, term }: Snapshot): void {
    if (index < this.fromIndex + this.committed) return;
    // The member takes its own snapshots at an entry of its log.
    if (this.entries[index - this.fromIndex]?.term === term) this.commit(index);
    else this.replacedAt = index;
  }

  private commit(commitIndex: number): void {
    if (commitIndex >= this.replacedAt) this.isDone = true;
    while (!this.isDone) {
      const entry = this.entries[this.committed];
      if (entry === undefined || entry.index > commitIndex) return;
      this.committed++;
      this.committedBytes += entry.data.length;
      const isFull = this.committed >= 2 && this.committedBytes >= this.maxBytes;
      this.isDone = isFull || entry.index >= this.to.index;
    }
  }
}

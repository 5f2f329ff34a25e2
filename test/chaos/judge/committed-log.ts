// Reads a cluster's committed entries from the members' write-ahead logs after they have exited.
import { join } from 'node:path';
import { SILENT_LOGGER } from '../../../node/src/foundation/base/logger.ts';
import { RealDisk } from '../../../node/src/foundation/platform/real-disk.ts';
import { Model, type LoggedRequest } from '../../simulation/checks/model/model.ts';
import { RecordType } from '../../../node/src/store/storage/wal/format.ts';
import { listSegments } from '../../../node/src/store/storage/wal/segments.ts';
import { SegmentReader } from '../../../node/src/store/storage/wal/segment-reader.ts';
import { decode } from '../../../node/src/foundation/wire/index.ts';
import { Snapshot } from '../../../node/src/foundation/wire/gen/record.ts';
import { Entry, HardState } from '../../../node/src/foundation/wire/gen/raft.ts';

/**
 * Reads a member's entries up to `commitIndex`, excluding those that it received only in a
 * snapshot.
 */
export async function readCommittedLog(dataDir: string, commitIndex: number): Promise<Entry[]> {
  const entries = new Map<number, Entry>();
  let committed = 0;
  await visitRecords(join(dataDir, 'member/wal'), ({ type, data }) => {
    if (type === RecordType.State) committed = decode(HardState, data).commit;
    if (type === RecordType.Entry) {
      const entry = decode(Entry, data.slice());
      if (isV2Request(entry)) entry.data = new Uint8Array(0);
      entries.set(entry.index, entry); // the last entry for an index wins
    }
    if (type === RecordType.Snapshot && decode(Snapshot, data).index > committed) {
      // Entries beyond the commit index were never committed.
      for (const index of entries.keys()) if (index > committed) entries.delete(index);
    }
  });
  return [...entries.values()]
    .filter((entry) => entry.index <= commitIndex)
    .sort((a, b) => a.index - b.index);
}

/**
 * etcd 3.5 publishes member attributes and versions this way: an ID, then the method as field 2.
 */
function isV2Request({ data }: Entry): boolean {
  const afterId = data.findIndex((byte, at) => at > 0 && byte < 0x80) + 1;
  return data[0] === 0x08 && data[afterId] === 0x12;
}

async function visitRecords(
  directory: string,
  visit: (record: SegmentReader) => void,
): Promise<void> {
  const disk = new RealDisk();
  const segments = await listSegments(disk, directory, SILENT_LOGGER);
  let crc: number | undefined;
  for (const [position, { name }] of segments.entries()) {
    const path = join(directory, name);
    const file = await disk.open(path, 'read');
    try {
      const reader = new SegmentReader(path, file, crc, position === segments.length - 1);
      for (let step = reader.next(); step === 'record' || step === 'fill'; step = reader.next()) {
        if (step === 'fill') await reader.fill();
        else visit(reader);
      }
      crc = reader.crc;
    } finally {
      await file.close();
    }
  }
}

/**
 * Merges the members' logs into one that starts at the first entry.
 * @throws Error if no member has some entry
 */
export function joinLogs(logs: readonly (readonly Entry[])[]): Entry[] {
  const byIndex = new Map(logs.flat().map((entry) => [entry.index, entry]));
  return Array.from(byIndex.keys(), (_, position) => {
    const entry = byIndex.get(position + 1);
    if (entry === undefined) throw new Error(`no member has entry ${position + 1}`);
    return entry;
  });
}

/** Finds entries in a log by their effect. */
export class LogIndex {
  readonly entries: readonly Entry[];
  readonly requests: readonly LoggedRequest[];
  readonly model = new Model();
  readonly #used = new Set<LoggedRequest>();
  readonly #byIndex: ReadonlyMap<number, LoggedRequest>;

  /** @param entries starting at index 1 */
  constructor(entries: readonly Entry[]) {
    this.entries = entries;
    this.requests = entries.flatMap((entry) => this.model.feed(entry) ?? []);
    this.#byIndex = new Map(this.requests.map((request) => [request.index, request]));
  }

  requestAt(index: number): LoggedRequest | undefined {
    return this.#byIndex.get(index);
  }

  /** The first entry after which the store is at `revision`, or 0 if it never is. */
  ofRevision(revision: number): number {
    if (revision > this.model.revision) return 0;
    let lo = 0;
    let hi = this.entries.length;
    while (lo < hi) {
      const middle = (lo + hi) >>> 1;
      if ((this.model.revisionAt(middle + 1) ?? Infinity) >= revision) hi = middle;
      else lo = middle + 1;
    }
    return lo + 1;
  }

  /**
   * The compaction after which revisions below `revision` are unreadable, or 0 if there is none.
   */
  ofCompaction(revision: number): number {
    return this.first(({ index }) => this.model.compactRevisionAt(index) >= revision);
  }

  /** Claims the first unclaimed matching request after `after`. */
  take(after: number, fits: (request: LoggedRequest) => boolean): number {
    const found = this.requests.find(
      (one) => one.index > after && one.error === undefined && !this.#used.has(one) && fits(one),
    );
    if (found === undefined) return 0;
    this.#used.add(found);
    return found.index;
  }

  /** The first matching request, whether or not it is claimed. */
  first(fits: (request: LoggedRequest) => boolean): number {
    return this.requests.find((one) => one.error === undefined && fits(one))?.index ?? 0;
  }
}

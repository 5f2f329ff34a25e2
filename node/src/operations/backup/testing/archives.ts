// Writes archives for tests, without a cluster.
import { timestampRequest } from '../../../store/apply/index.ts';
import { present } from '../../../foundation/base/index.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { Entry } from '../../../foundation/wire/gen/raft.ts';
import { InternalRaftRequest, RequestHeader } from '../../../foundation/wire/gen/raft-internal.ts';
import { PutRequest } from '../../../foundation/wire/gen/rpc.ts';
import { segmentObject, type Point } from '../archive/names.ts';
import { compressEntries, describeEntries, pointOf, writeSegment } from '../archive/segment.ts';
import { writeRecord } from '../archive/record.ts';
import type { TimelineRecord } from '../archive/base-link.ts';
import { updateManifest } from '../manifest-store.ts';
import type { Destination } from '../destinations/destination.ts';
import type { SealingKey } from '../encryption.ts';
import type { Manifest } from '../manifest.ts';

let lastId = 0n;

/** A Raft log that a test appends to. */
export class TestLog {
  readonly entries: Entry[] = [];
  /** `put` advances it. Set it after any other request that changes keys. */
  revision: number;
  lastIndex: number;
  term = 2;
  /** What the next timestamps report. */
  archivedIndex = 0;

  constructor(lastIndex = 0, revision = 1) {
    this.lastIndex = lastIndex;
    this.revision = revision;
  }

  append(request: Partial<InternalRaftRequest>, username = ''): Entry {
    const header = RequestHeader.create({ id: ++lastId, username });
    const data = encode(InternalRaftRequest, InternalRaftRequest.create({ header, ...request }));
    const entry = Entry.create({ index: ++this.lastIndex, term: this.term, data });
    this.entries.push(entry);
    return entry;
  }

  put(key: string, value: string): Entry {
    this.revision++;
    const put = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
    return this.append({ put });
  }

  timestamp(timeMs: number, holdMs = 3_600_000): Point {
    const { request, username } = timestampRequest({
      id: ++lastId,
      timeMs,
      appliedIndex: this.lastIndex,
      revision: this.revision,
      progress: {
        timeline: '',
        archivedIndex: this.archivedIndex,
        archivedMs: 0,
        writtenIndex: 0,
        pendingSinceMs: 0,
        reportedMs: timeMs,
        holdMs,
      },
    });
    return present(pointOf(this.append(request, username)), 'it is a timestamp entry');
  }

  between(from: Point, to: Point): Entry[] {
    return this.entries.filter(({ index }) => index >= from.index && index <= to.index);
  }
}

/** One timeline at a destination. */
export class TestTimeline {
  readonly id: string;
  private readonly destination: Destination;
  private readonly key: SealingKey | undefined;

  private constructor(destination: Destination, id: string, key: SealingKey | undefined) {
    this.destination = destination;
    this.id = id;
    this.key = key;
  }

  static async create(
    destination: Destination,
    record: Partial<TimelineRecord> & { start: Point },
    key?: SealingKey,
  ): Promise<TestTimeline> {
    const { id = '0001-00000000', cluster = { name: 'shop', id: 'abc' } } = record;
    const defaults = { format: 1, id, cluster, reason: 'first', previous: null } as const;
    await writeRecord(destination, { ...defaults, ...record });
    return new TestTimeline(destination, id, key);
  }

  /** Writes one segment between each two of `points`. Returns the objects' names. */
  async addSegments(log: TestLog, ...points: Point[]): Promise<string[]> {
    const objects: string[] = [];
    for (const [i, to] of points.slice(1).entries()) {
      const entries = log.between(points[i] ?? to, to);
      const segment = describeEntries(this.id, entries, this.key);
      await writeSegment(this.destination, segment, compressEntries(entries), this.key);
      objects.push(segmentObject(segment));
    }
    return objects;
  }

  /** Makes a backup, whose index is between `start` and `end`, a base backup of this timeline. */
  async addBase(backup: Manifest, start: Point, end: Point): Promise<Manifest> {
    if (backup.data.bytes === 0) await this.destination.put(backup.data.object, new Uint8Array(0));
    const archive = { timeline: this.id, start, end };
    return updateManifest(this.destination, { ...backup, archive });
  }
}

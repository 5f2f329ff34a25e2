// A store for watch tests that keeps its history in an array. Compaction really removes events, so
// reading them by mistake fails.
import { Listeners } from '../../../foundation/base/listeners.ts';
import { bytesFromLatin1, latin1FromBytes } from '../../../foundation/base/bytes.ts';
import { encode } from '../../../foundation/wire/codec.ts';
import { Event, EventType, KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { StoredEvent, type EventLimits, type WatchableStore } from '../store.ts';

export type Change = { readonly key: string; readonly value: string | undefined };

export class MemoryStore implements WatchableStore {
  revision = 1;
  compactRevision = -1;
  readonly onChanges: WatchableStore['onChanges'] = new Listeners();
  readonly onRestored = new Listeners();
  /** Maximum number of events from one revision that a read examines. */
  maxOfRevision = Infinity;
  /** Number of history reads. */
  reads = 0;
  private history: Event[] = [];
  private readonly live = new Map<string, KeyValue>();
  private readonly versions = new Map<string, KeyValue[]>();

  /** Runs one write transaction and returns its events. Deleting a missing key does nothing. */
  write(changes: readonly Change[], notify = true): Event[] {
    const revision = this.revision + 1;
    const events: Event[] = [];
    for (const { key, value } of changes) {
      const before = this.live.get(key);
      if (value === undefined) {
        if (before === undefined) continue;
        const kv = KeyValue.create({ key: bytes(key), modRevision: revision });
        events.push(Event.create({ type: EventType.DELETE, kv }));
        this.live.delete(key);
        this.versionsOf(key).push(kv);
        continue;
      }
      const kv = KeyValue.create({
        key: bytes(key),
        value: bytes(value),
        createRevision: before?.createRevision ?? revision,
        modRevision: revision,
        version: (before?.version ?? 0) + 1,
      });
      events.push(Event.create({ type: EventType.PUT, kv }));
      this.live.set(key, kv);
      this.versionsOf(key).push(kv);
    }
    if (events.length === 0) return events;
    this.history.push(...events);
    this.revision = revision;
    if (notify) this.onChanges.emit(revision, events, false);
    return events;
  }

  /**
   * Simulates a transaction that spans several event-loop iterations. Until it ends, only
   * `onChanges` sees its events.
   */
  async writeInSlices(
    changes: readonly Change[],
    meanwhile: () => Promise<void>,
  ): Promise<Event[]> {
    const events = this.write(changes, false);
    if (events.length === 0) return events;
    const revision = this.revision--;
    this.onChanges.emit(revision, events.slice(0, 1), true);
    await meanwhile();
    if (events.length > 2) this.onChanges.emit(revision, events.slice(1, 2), true);
    this.revision = revision;
    this.onChanges.emit(revision, events.slice(events.length > 2 ? 2 : 1), false);
    return events;
  }

  put(key: string, value = 'v'): Event[] {
    return this.write([{ key, value }]);
  }

  delete(key: string): Event[] {
    return this.write([{ key, value: undefined }]);
  }

  compact(revision: number): void {
    this.compactRevision = revision;
    this.history = this.history.filter((event) => event.kv!.modRevision >= revision);
  }

  eventsBetween(lo: number, hi: number, limits: EventLimits = {}) {
    const { fromSub = 0, maxEvents = Infinity, maxBytes = Infinity, wants = () => true } = limits;
    this.reads++;
    const events: StoredEvent[] = [];
    let bytes = 0;
    let last = 0;
    let sub = 0;
    let looked = 0;
    for (const event of this.history) {
      const { modRevision, key } = event.kv!;
      if (modRevision < lo || modRevision >= hi) continue;
      const isFirst = modRevision !== last;
      last = modRevision;
      sub = isFirst ? 0 : sub + 1;
      if (isFirst) looked = 0;
      if (modRevision === lo && sub < fromSub) continue;
      const isFull = events.length >= maxEvents || bytes >= maxBytes;
      if ((isFull && isFirst) || looked === this.maxOfRevision)
        return { events, nextRevision: modRevision, nextSub: sub };
      looked++;
      if (!wants(latin1FromBytes(key))) continue;
      bytes += KeyValue.sizeOf(event.kv!);
      const encodedKv =
        event.type === EventType.PUT ? encode(KeyValue, event.kv!) : new Uint8Array(0);
      events.push(new StoredEvent(latin1FromBytes(key), modRevision, encodedKv));
    }
    return { events, nextRevision: hi, nextSub: 0 };
  }

  encodedAt(key: string, revision: number): Uint8Array | undefined {
    if (revision < this.compactRevision) return undefined;
    const versions = this.versions.get(key) ?? [];
    const found = versions.findLast((kv) => kv.modRevision <= revision);
    return found === undefined || found.version === 0 ? undefined : encode(KeyValue, found);
  }

  nearbyReader(): this {
    return this;
  }

  private versionsOf(key: string): KeyValue[] {
    let versions = this.versions.get(key);
    if (versions === undefined) {
      versions = [];
      this.versions.set(key, versions);
    }
    return versions;
  }
}

/** A plain Uint8Array, as in a decoded message. */
function bytes(text: string): Uint8Array {
  return new Uint8Array(bytesFromLatin1(text));
}

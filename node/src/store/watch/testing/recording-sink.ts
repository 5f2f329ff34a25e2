// A sink for tests that records what it receives and can simulate a slow client.
import type { WatchId } from '../../../foundation/base/ids.ts';
import { present } from '../../../foundation/base/assert.ts';
import { decode } from '../../../foundation/wire/codec.ts';
import type { Event } from '../../../foundation/wire/gen/kv.ts';
import { WatchResponse } from '../../../foundation/wire/gen/rpc.ts';
import type { SharedEvent } from '../shared-event.ts';
import type { Watcher, WatchSink } from '../watcher.ts';

export type SinkMessage =
  | {
      readonly kind: 'events';
      readonly id: WatchId;
      readonly revision: number;
      readonly events: readonly SharedEvent[];
    }
  | { readonly kind: 'progress'; readonly id: WatchId; readonly revision: number }
  | { readonly kind: 'compacted'; readonly id: WatchId; readonly revision: number };

/** Decodes the event as a client would. */
export function received(event: SharedEvent, prevKv = false): Event {
  return present(
    decode(WatchResponse, event.encoded(prevKv)).events[0],
    'the field holds one event',
  );
}

export class RecordingSink implements WatchSink {
  readonly messages: SinkMessage[] = [];
  /** Number of messages that fit before the next `drain`. */
  private capacity: number;
  private readonly capacityAfterDrain: number;
  private waiting: (() => void)[] = [];

  constructor(capacity = Infinity) {
    this.capacity = capacity;
    this.capacityAfterDrain = capacity;
  }

  get full(): boolean {
    return this.capacity <= 0;
  }

  sendEvents(watcher: Watcher, revision: number, events: readonly SharedEvent[]): boolean {
    return this.take({ kind: 'events', id: watcher.id, revision, events });
  }

  sendToAll(
    watchers: readonly Watcher[],
    revision: number,
    events: readonly SharedEvent[],
  ): boolean {
    for (const watcher of watchers) this.sendEvents(watcher, revision, events);
    return !this.full;
  }

  sendProgress(id: WatchId, revision: number): boolean {
    return this.take({ kind: 'progress', id, revision });
  }

  sendCompacted(id: WatchId, revision: number): boolean {
    return this.take({ kind: 'compacted', id, revision });
  }

  drained(): Promise<void> {
    if (!this.full) return Promise.resolve();
    return new Promise((resolve) => this.waiting.push(resolve));
  }

  /** Simulates the client reading everything. */
  drain(): void {
    this.capacity = this.capacityAfterDrain;
    const waiting = this.waiting;
    this.waiting = [];
    for (const resume of waiting) resume();
  }

  private take(message: SinkMessage): boolean {
    this.messages.push(message);
    this.capacity--;
    return this.capacity > 0;
  }
}

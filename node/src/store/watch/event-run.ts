// Consecutive events are encoded in runs, because a buffer for each event costs more than encoding
// it. The runs of a large revision are encoded before the revision ends: adding hundreds of
// thousands of events to a response one by one would stall all other clients.
import { present } from '../../foundation/base/assert.ts';
import { EventRun, type SharedEvent } from './shared-event.ts';
import type { Watcher } from './watcher.ts';

/** A fragment cannot end within a run, and the JSON gateway converts one without yielding. */
const RUN_BYTES = 48 * 1024;
/** Fewer events are not worth grouping. */
const FEW_EVENTS = 16;

/**
 * Groups and encodes part of a revision, if one of the `watchers` receives all of it and can
 * reserve the memory now. Otherwise the events are encoded when they are sent.
 */
export function preEncode(events: readonly SharedEvent[], watchers: Iterable<Watcher>): void {
  formRuns(events);
  const done = new Set<boolean>();
  for (const watcher of watchers) {
    const { stream, options } = watcher;
    if (done.has(options.prevKv) || stream.blocked || !receivesAll(watcher, events)) continue;
    if (stream.sink.tryReserve?.(watcher) === false) continue;
    done.add(options.prevKv);
    for (let at = 0; at < events.length;) {
      const piece = pieceAt(events, at);
      piece.encoded(options.prevKv);
      at += piece.count;
    }
  }
}

/**
 * Groups `events`, which are about to be sent. It encodes nothing.
 * @param watchers all that receive any of the events
 */
export function groupInRuns(events: readonly SharedEvent[], watchers: Iterable<Watcher>): void {
  if (events.length < FEW_EVENTS) return;
  // Without runs, fragments end where etcd's do.
  for (const { options } of watchers) if (options.fragment) return;
  formRuns(events);
}

function formRuns(events: readonly SharedEvent[]): void {
  for (let start = 0, end = 0; start < events.length; start = end) {
    let bytes = 0;
    for (; end < events.length; end++) {
      const event = events[end]!;
      bytes += event.sizeBytes(event.isMeasured);
      if (bytes > RUN_BYTES && end > start) break;
    }
    if (end - start > 1) events[start]!.run = new EventRun(events.slice(start, end));
  }
}

function receivesAll({ batch = [] }: Watcher, events: readonly SharedEvent[]): boolean {
  const at = batch.length - events.length;
  return at >= 0 && batch[at] === events[0];
}

/**
 * Returns the run that starts at `at` if all of its events follow, and otherwise the single event.
 */
export function pieceAt(events: readonly SharedEvent[], at: number): SharedEvent | EventRun {
  const event = present(events[at], 'at < events.length');
  const { run } = event;
  return run !== undefined && events[at + run.count - 1] === run.last ? run : event;
}

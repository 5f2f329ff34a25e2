// Consecutive events are encoded in runs, because a buffer for each event costs more than encoding
// it. The runs of a large revision are encoded before the revision ends: adding hundreds of
// thousands of events to a response one by one would stall all other clients.
import { present } from '../base/assert.ts';
import { EMPTY_BYTES } from '../base/text.ts';
import { EventRun, type SharedEvent } from './shared-event.ts';
import { wantsPrevious, type Watcher } from './watcher.ts';

/** The JSON gateway converts a run without yielding, so `groupInRuns` keeps runs this short. */
const RUN_BYTES = 48 * 1024;
/** Fewer events are not worth grouping. */
const FEW_EVENTS = 16;

/**
 * Pre-encodes `events` as one run for those `watchers` that receive all of them.
 * @returns the number of bytes encoded
 */
export function preEncodeRun(events: readonly SharedEvent[], watchers: Iterable<Watcher>): number {
  const [first] = events;
  if (first === undefined || events.length === 1) return 0;
  first.run = new EventRun(events);
  for (const watcher of watchers)
    if (receivesAll(watcher, events)) first.run.encoded(watcher.options.prevKv);
  return first.run.encodedBytes;
}

/**
 * Groups `events`, which are about to be sent, into short runs.
 * @param watchers all that receive any of the events
 */
export function groupInRuns(events: readonly SharedEvent[], watchers: Iterable<Watcher>): void {
  if (events.length < FEW_EVENTS) return;
  const receivers = [...watchers];
  // A fragment cannot end within a run.
  if (receivers.some(({ options }) => options.fragment)) return;
  const prevKv = receivers.some(wantsPrevious);
  // Unless one watcher needs all of it, the work could be wasted.
  const needsAll = (watcher: Watcher): boolean =>
    wantsPrevious(watcher) === prevKv && !watcher.stream.blocked && receivesAll(watcher, events);
  if (!receivers.some(needsAll)) return;
  for (let at = 0; at < events.length;) at = startRun(events, at, prevKv);
}

/** Returns the index after the run. */
function startRun(events: readonly SharedEvent[], start: number, prevKv: boolean): number {
  const previous: Uint8Array[] = [];
  const reader = prevKv ? events[start]!.store.nearbyReader() : undefined;
  let end = start;
  for (let bytes = 0; end < events.length && bytes < RUN_BYTES; end++) {
    const event = events[end]!;
    const before = reader === undefined ? EMPTY_BYTES : event.readPrevious(reader);
    previous.push(before);
    bytes += event.fieldBytes(before);
  }
  events[start]!.run = new EventRun(events.slice(start, end), prevKv ? previous : undefined);
  return end;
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

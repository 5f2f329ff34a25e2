// Draws watchers of all keys, and checks that each receives all of its events.
import * as rpc from '../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import { callOf, type Call } from '../support/paced-client.ts';
import {
  NOTHING,
  count,
  isEqual,
  sum,
  textOf,
  type Message,
  type Tally,
} from '../support/tally.ts';
import { spanOf, tallyOf, type Entry } from './data.ts';
import type { Change } from './writes.ts';

const NO_PUT = 0;
const NO_DELETE = 1;

/** One stream, whose watchers have the same options. */
export interface Watch {
  readonly name: string;
  readonly call: Call;
  readonly watchers: number;
  /** For each watcher. */
  readonly expected: Tally;
  /** The size of the largest revision, with its previous values. */
  readonly revisionBytes: number;
}

export interface History {
  readonly entries: readonly Entry[];
  /** A revision after the entries were created, and before the change. */
  readonly filledRevision: number;
  readonly change: Change;
  /** Whether the revisions before the change may be compacted. */
  readonly isCompacted?: boolean;
}

export function drawWatch(random: SimRandom, history: History, isLive: boolean): Watch {
  const { entries, filledRevision, change } = history;
  const seesFill = !isLive && history.isCompacted !== true && random.chance(0.3);
  const options = {
    startRevision: isLive ? 0 : seesFill ? 1 : filledRevision + 1,
    prevKv: random.chance(0.7),
    fragment: random.chance(0.4),
    filters: random.chance(0.2) ? [change.isDeletion ? NO_PUT : NO_DELETE] : [],
  };
  const stored = tallyOf(entries);
  const expected = sum([
    seesFill && options.filters[0] !== NO_PUT ? stored : NOTHING,
    { items: entries.length, valueBytes: change.valueBytes },
    options.prevKv ? stored : NOTHING,
  ]);
  const watchers = random.pick([1, 1, 1, 2]);
  const createRequest = rpc.WatchCreateRequest.create({ ...spanOf(entries).range, ...options });
  const requests = Array.from({ length: watchers }, () => ({ createRequest }));
  return {
    name: `Watch with ${watchers} watchers ${JSON.stringify(options)}`,
    call: callOf(rpc.WatchService.watch, ...requests),
    watchers,
    expected,
    revisionBytes: Math.max(...change.writes.map(({ weightBytes }) => weightBytes)),
  };
}

/**
 * Reads until each watcher has its events or is canceled as compacted.
 * @returns whether one was canceled
 */
export async function follow(
  { watchers, expected }: Watch,
  responses: AsyncIterable<Message>,
  onCreated: () => void,
): Promise<boolean> {
  const received = new Map<string, Tally>();
  let ended = 0;
  let wasCanceled = false;
  let fragmentedId: string | undefined;
  for await (const response of responses) {
    const id = String(response['watchId'] ?? response['watch_id'] ?? 0);
    if (id !== (fragmentedId ?? id)) throw new Error('a response arrived between two fragments');
    fragmentedId = response['fragment'] ? id : undefined;
    const tally = sum([received.get(id) ?? NOTHING, count(response['events'])]);
    received.set(id, tally);
    if (response['canceled']) {
      if (!Number(response['compactRevision'] ?? response['compact_revision']))
        throw new Error(`canceled: ${response['cancelReason'] ?? response['cancel_reason']}`);
      wasCanceled = true;
      ended++;
    } else if (response['created']) {
      if (received.size === watchers) onCreated();
    } else if (tally.items >= expected.items) {
      if (!isEqual(tally, expected))
        throw new Error(`received ${textOf(tally)}, expected ${textOf(expected)}`);
      ended++;
    }
    if (ended === watchers) return wasCanceled;
  }
  throw new Error('the stream ended before its last event');
}

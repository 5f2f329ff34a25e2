// Spans of what clients ask for on their streams: each watcher from its creation until it ends, each renewal of a lease.
import {
  LeaseService,
  WatchService,
  type LeaseKeepAliveRequest,
  type WatchRequest,
  type WatchResponse,
} from '../../wire/gen/rpc.ts';
import type { Span } from './span.ts';
import { workOfWatch } from './work.ts';

/** Told of what travels on one stream. */
interface StreamSpans {
  requested(request: unknown): void;
  /** Of messages that are no events: those are encoded already. */
  responded(response: unknown): void;
  ended(): void;
}

/** What the spans of a stream are, where it has any below its own. */
export function streamSpansOf(path: string, around: Span): StreamSpans | undefined {
  if (path === WatchService.watch.path) return new WatchSpans(around);
  if (path === LeaseService.leaseKeepAlive.path) return new RenewalSpans(around);
  return undefined;
}

class WatchSpans implements StreamSpans {
  private readonly around: Span;
  /** Requests are answered in their order. */
  private readonly asked: Span[] = [];
  private readonly watching = new Map<bigint, Span>();

  constructor(around: Span) {
    this.around = around;
  }

  // Both are what the method decodes and encodes.

  requested(request: unknown): void {
    const { createRequest } = request as WatchRequest;
    if (createRequest === undefined) return;
    const { name, attributes } = workOfWatch(createRequest);
    this.asked.push(this.around.child(name, attributes));
  }

  responded(response: unknown): void {
    const { created, canceled, watchId } = response as WatchResponse;
    const asked = created ? this.asked.shift() : undefined;
    if (asked !== undefined && !canceled) this.watching.set(watchId, asked);
    if (created || !canceled) return;
    this.watching.get(watchId)?.end();
    this.watching.delete(watchId);
  }

  ended(): void {
    for (const span of this.watching.values()) span.end();
  }
}

class RenewalSpans implements StreamSpans {
  private readonly around: Span;
  private renewal: Span | undefined = undefined;

  constructor(around: Span) {
    this.around = around;
  }

  requested(request: unknown): void {
    const { id } = request as LeaseKeepAliveRequest; // what the method decodes
    this.renewal = this.around.child('lease_renew', { id });
  }

  responded(): void {
    this.renewal?.end();
  }

  ended(): void {
    this.renewal?.end();
  }
}

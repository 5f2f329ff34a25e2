// Spans for requests on streams: each watcher from creation to cancellation, and each lease
// renewal.
import {
  LeaseService,
  WatchService,
  type LeaseKeepAliveRequest,
  type WatchRequest,
  type WatchResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import type { Span } from './span.ts';
import { workOfWatch } from './work.ts';

/** Observes the messages on one stream. */
interface StreamSpans {
  requested(request: unknown): void;
  /** Not called for watch events, which are already encoded. */
  responded(response: unknown): void;
  ended(): void;
}

/** Returns undefined for streams without child spans. */
export function streamSpansOf(path: string, parent: Span): StreamSpans | undefined {
  if (path === WatchService.watch.path) return new WatchSpans(parent);
  if (path === LeaseService.leaseKeepAlive.path) return new RenewalSpans(parent);
  return undefined;
}

class WatchSpans implements StreamSpans {
  private readonly parent: Span;
  /** Create requests get their responses in order. */
  private readonly pending: Span[] = [];
  private readonly watching = new Map<bigint, Span>();

  constructor(parent: Span) {
    this.parent = parent;
  }

  // The casts below are safe: messages have the types of the method's codecs.

  requested(request: unknown): void {
    const { createRequest } = request as WatchRequest;
    if (createRequest === undefined) return;
    const { name, attributes } = workOfWatch(createRequest);
    this.pending.push(this.parent.child(name, attributes));
  }

  responded(response: unknown): void {
    const { created, canceled, watchId } = response as WatchResponse;
    const pending = created ? this.pending.shift() : undefined;
    if (pending !== undefined && !canceled) this.watching.set(watchId, pending);
    if (created || !canceled) return;
    this.watching.get(watchId)?.end();
    this.watching.delete(watchId);
  }

  ended(): void {
    for (const span of this.watching.values()) span.end();
  }
}

class RenewalSpans implements StreamSpans {
  private readonly parent: Span;
  private renewal: Span | undefined = undefined;

  constructor(parent: Span) {
    this.parent = parent;
  }

  requested(request: unknown): void {
    const { id } = request as LeaseKeepAliveRequest; // the method's request type
    this.renewal = this.parent.child('lease_renew', { id });
  }

  responded(): void {
    this.renewal?.end();
  }

  ended(): void {
    this.renewal?.end();
  }
}

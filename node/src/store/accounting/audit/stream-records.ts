// Audits requests on streams: the start and end of each watch, and each lease renewal.
import { messageOf, IdMap, type WatchId } from '../../../foundation/base/index.ts';
import type { CallObserver } from '../../api/index.ts';
import {
  LeaseService,
  WatchService,
  type LeaseKeepAliveResponse,
  type WatchResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import type { RequestRecord } from './call-records.ts';

/** Returns undefined if the policy excludes the request. */
type Begin = (request: unknown) => RequestRecord | undefined | Promise<RequestRecord | undefined>;

/** Passes the record to `keep`, and writes it ahead in blocking mode. */
function announce(
  begun: ReturnType<Begin>,
  keep: (record: RequestRecord | undefined) => void,
): Promise<void> | undefined {
  if (begun instanceof Promise) return begun.then((record) => announce(record, keep));
  keep(begun);
  return begun?.announce();
}

/** Returns undefined for streams that policies have no verb for. */
export function streamRecords(path: string, begin: Begin): CallObserver | undefined {
  if (path === WatchService.watch.path) return new WatchRecords(begin);
  if (path === LeaseService.leaseKeepAlive.path) return new RenewalRecords(begin);
  return undefined;
}

// The casts below are safe: messages have the types of the method's codecs.

class WatchRecords implements CallObserver {
  private readonly begin: Begin;
  /** Create requests get their responses in order. */
  private readonly pending: (RequestRecord | undefined)[] = [];
  private readonly watching = new IdMap<WatchId, RequestRecord>();

  constructor(begin: Begin) {
    this.begin = begin;
  }

  requested(request: unknown): Promise<void> | undefined {
    const { createRequest } = request as { createRequest?: unknown };
    if (createRequest === undefined) return undefined;
    return announce(this.begin(request), (record) => this.pending.push(record));
  }

  responded(response: unknown): void {
    const { created, canceled, watchId, cancelReason, header } = response as WatchResponse;
    if (created) {
      const record = this.pending.shift();
      if (canceled) record?.endPart(codeIn(cancelReason), { error: cancelReason });
      else if (record !== undefined) {
        record.endPart('OK', { revision: header?.revision, watchId: Number(watchId) });
        this.watching.set(watchId, record);
      }
    } else if (canceled) {
      const record = this.watching.take(watchId);
      const reason = cancelReason === '' ? undefined : cancelReason;
      record?.endPart('OK', { watchId: Number(watchId), ended: true, error: reason });
    }
  }

  completed(): void {
    this.ended('');
  }

  failed(error: unknown): void {
    this.ended(messageOf(error));
  }

  /** Closing the stream ends all of its watches. */
  private ended(reason: string): void {
    for (const record of this.pending)
      record?.endPart('Canceled', { error: reason || 'the stream ended' });
    for (const record of this.watching.values()) record.endPart('OK', { ended: true });
  }
}

/** `rpc error: code = PermissionDenied desc = …` */
const codeIn = (reason: string): string => /code = (\w+)/.exec(reason)?.[1] ?? 'Canceled';

class RenewalRecords implements CallObserver {
  private readonly begin: Begin;
  private renewal: RequestRecord | undefined;

  constructor(begin: Begin) {
    this.begin = begin;
  }

  requested(request: unknown): Promise<void> | undefined {
    return announce(this.begin(request), (record) => (this.renewal = record));
  }

  responded(response: unknown): void {
    const { ttl } = response as LeaseKeepAliveResponse;
    this.renewal?.endPart('OK', { ttl });
    this.renewal = undefined;
  }

  completed(): void {}

  failed(error: unknown): Promise<void> | undefined {
    return this.renewal?.failed(error);
  }
}

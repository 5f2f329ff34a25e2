// The Watch service. One call carries any number of watchers.
import {
  EtcdError,
  GrpcStatus,
  StatusError,
  afterOnGrid,
  isEtcdError,
  latin1FromBytes,
  present,
  type CallContext,
  type ClientCosts,
  type RequestStream,
  type ResponseStream,
  type Timer,
  type WatchId,
} from '../../foundation/base/index.ts';
import {
  FilterType,
  WatchService,
  type ResponseHeader,
  type WatchCreateRequest,
  type WatchRequest,
  WatchResponse,
} from '../../foundation/wire/gen/rpc.ts';
import {
  SharedMessage,
  encodedMessage,
  estimateJsonBytes,
  orEncoded,
  type EncodedMessage,
} from '../../foundation/wire/index.ts';
import {
  END_OF_KEYS,
  INVALID_WATCH_ID,
  WatchRejectedError,
  type SharedEvent,
  type Watcher,
  type WatchOptions,
  type WatchSink,
  type WatchStream,
} from '../watch/index.ts';
import type { WatchDependencies } from './deps.ts';
import { headerOf, type MemberApi } from './member-api.ts';
import { bidi, type Registration } from './registration.ts';
import { mayStillWatch } from './watch-access.ts';
import { listenForEnd } from './watch-call-end.ts';
import {
  HeaderField,
  ResponseBlock,
  controlResponse,
  eventParts,
  fragmentParts,
  measureEvents,
} from './watch-encoding.ts';

/** How far a message may exceed the maximum request size (etcd: MaxRequestBytesWithOverhead). */
const OVERHEAD_BYTES = 512 * 1024;
const MIN_PROGRESS_INTERVAL_MS = 100;
/** Larger responses are sent as parts that reference the shared events instead of copying them. */
const COPIED_BYTES = 16 * 1024;
/** An upper bound for a response without its events. */
const HEADER_BYTES = 64;

/** Encoding state shared by all calls. */
interface Encoding {
  readonly header: HeaderField;
  readonly block: ResponseBlock;
}

export function watchService(member: MemberApi, dependencies: WatchDependencies): Registration[] {
  const encoding: Encoding = { header: new HeaderField(), block: new ResponseBlock() };
  return [
    bidi(
      { ...WatchService.watch, response: orEncoded(WatchResponse) },
      async (requests, call, responses) => {
        const end = listenForEnd(member, dependencies, call, 'WatchCanceled', () =>
          session.prepareResume(),
        );
        const session: WatchSession = new WatchSession(
          member,
          dependencies,
          encoding,
          call,
          responses,
        );
        try {
          // A client that half-closes the stream keeps its watchers.
          await Promise.race([session.serve(requests).then(() => end.ended), end.ended]);
        } finally {
          end.release();
          session.close();
        }
      },
    ),
  ];
}

class WatchSession implements WatchSink {
  private readonly member: MemberApi;
  private readonly dependencies: WatchDependencies;
  private readonly encoding: Encoding;
  readonly call: CallContext;
  private readonly responses: ResponseStream<WatchResponse | EncodedMessage>;
  private readonly stream: WatchStream;
  private progressTimer: Timer | undefined = undefined;
  private closed = false;
  /** Set if the last events had to wait for memory. */
  private reserved: Promise<void> | undefined = undefined;
  /** The user that watchers were last authorized for. A call's credentials never change. */
  private user = '';
  private readonly unsubscribe: () => void;

  constructor(
    member: MemberApi,
    dependencies: WatchDependencies,
    encoding: Encoding,
    call: CallContext,
    responses: ResponseStream<WatchResponse | EncodedMessage>,
  ) {
    this.member = member;
    this.dependencies = dependencies;
    this.encoding = encoding;
    this.call = call;
    this.responses = responses;
    this.stream = dependencies.hub.openStream(this);
    this.unsubscribe = member.access.auth.onChange(() => this.cancelForbidden());
  }

  get client(): ClientCosts | undefined {
    return this.call.client;
  }

  /**
   * Handles requests until the client half-closes. Stops reading while the client is not reading
   * its responses.
   */
  async serve(requests: RequestStream<WatchRequest>): Promise<void> {
    for await (const request of requests) {
      if (this.closed) return;
      if (!(await this.handle(request))) await this.responses.drained();
    }
  }

  prepareResume(): boolean {
    return this.stream.prepareResume(this.member.store.compactRevision);
  }

  close(): void {
    this.closed = true;
    this.unsubscribe();
    this.progressTimer?.cancel();
    this.stream.close();
  }

  admits(watcher: Watcher, events: readonly SharedEvent[], copies: number): boolean {
    const bytes = copies * (HEADER_BYTES + measureEvents(events, watcher.options.prevKv));
    const keyValues = copies * keyValuesOf(watcher, events);
    this.reserved = this.call.backpressure?.reserve(bytes, keyValues);
    return this.reserved === undefined;
  }

  tryReserve(watcher: Watcher): boolean {
    const keyValues = keyValuesOf(watcher, watcher.batch);
    return this.call.backpressure?.tryReserve(watcher.batchBytes, keyValues) ?? true;
  }

  /** JSON is built whole for each response, so fragments need little. */
  copyBytes(watcher: Watcher): number {
    if (this.call.isJson !== true || watcher.options.fragment) return 0;
    return estimateJsonBytes(watcher.batchBytes, keyValuesOf(watcher, watcher.batch));
  }

  sendEvents(watcher: Watcher, revision: number, events: readonly SharedEvent[]): boolean {
    const field = this.encoding.header.of(this.member, revision);
    if (!watcher.options.fragment) {
      if (this.call.isJson === true)
        return this.sendReserved(new SharedMessage(eventParts(field, watcher, events)));
      // The block keeps its events until it is filled again, so it never gets large ones.
      if (measureEvents(events, watcher.options.prevKv) <= COPIED_BYTES)
        return this.sendReserved(this.encoding.block.fill(field, [watcher], events));
      return this.sendReserved(encodedMessage(eventParts(field, watcher, events)));
    }
    const maxBytes = this.member.maxRequestBytes + OVERHEAD_BYTES;
    const fragments = fragmentParts(field, watcher, events, maxBytes).map((parts) =>
      this.call.isJson === true ? new SharedMessage(parts) : encodedMessage(parts),
    );
    return this.sendAll(fragments);
  }

  /** Sends messages that have one reservation. */
  private sendAll(messages: readonly EncodedMessage[]): boolean {
    for (const message of messages.slice(0, -1)) this.responses.send(message);
    return this.sendReserved(present(messages.at(-1), 'there is a message'));
  }

  sendToAll(
    watchers: readonly Watcher[],
    revision: number,
    events: readonly SharedEvent[],
  ): boolean {
    const field = this.encoding.header.of(this.member, revision);
    if (this.call.isJson !== true)
      return this.sendReserved(this.encoding.block.fill(field, watchers, events));
    return this.sendAll(watchers.map((one) => new SharedMessage(eventParts(field, one, events))));
  }

  sendProgress(watchId: WatchId, revision: number): boolean {
    return this.responses.send(controlResponse(headerOf(this.member, revision), watchId));
  }

  sendCompacted(watchId: WatchId, compactRevision: number): boolean {
    this.call.backpressure?.release();
    // etcd omits the revision here.
    const header = { ...this.header(), revision: 0 };
    return this.responses.send(
      controlResponse(header, watchId, { canceled: true, compactRevision }),
    );
  }

  drained(): Promise<void> {
    const { reserved } = this;
    this.reserved = undefined;
    return reserved ?? this.responses.drained();
  }

  private sendReserved(response: Parameters<WatchSession['responses']['send']>[0]): boolean {
    const isWritable = this.responses.send(response);
    this.call.backpressure?.release();
    return isWritable;
  }

  /** Returns whether the stream can accept more responses. */
  private async handle(request: WatchRequest): Promise<boolean> {
    if (request.createRequest !== undefined) return this.create(request.createRequest);
    if (request.cancelRequest !== undefined) return this.cancel(request.cancelRequest.watchId);
    if (request.progressRequest !== undefined) this.stream.requestProgress();
    else this.dependencies.logger.info('ignored a watch request of an unknown type');
    return true;
  }

  private async create(request: WatchCreateRequest): Promise<boolean> {
    const key = request.key.length === 0 ? new Uint8Array(1) : request.key;
    if (request.startRevision < 0) return this.reject(new EtcdError('Compacted').message);
    const { call, dependencies } = this;
    let watcher: Watcher;
    try {
      const caller = await dependencies.authorizeRange?.(call, key, request.rangeEnd);
      if (this.closed) return true;
      const options = optionsOf(request, key);
      this.user = caller?.username ?? this.user;
      // Permissions may have changed since they were checked.
      if (!this.mayWatch(options)) throw new EtcdError('PermissionDenied');
      const open = (): Watcher => this.stream.watch(options, request.watchId);
      watcher = dependencies.admitWatcher?.(call, caller?.username ?? '', options, open) ?? open();
    } catch (error) {
      return this.reject(cancelReasonOf(error));
    }
    if (watcher.options.progressNotify) this.startProgress();
    return this.responses.send(controlResponse(this.header(), watcher.id, { created: true }));
  }

  private reject(cancelReason: string): boolean {
    const more = { created: true, canceled: true, cancelReason };
    return this.responses.send(controlResponse(this.header(), INVALID_WATCH_ID, more));
  }

  private cancel(watchId: WatchId): boolean {
    if (!this.stream.cancel(watchId)) return true;
    this.call.backpressure?.release();
    return this.responses.send(controlResponse(this.header(), watchId, { canceled: true }));
  }

  private mayWatch(options: WatchOptions): boolean {
    return mayStillWatch(this.member.access, this.call, this.user, options);
  }

  private cancelForbidden(): void {
    for (const { id, options } of [...this.stream.watchers.values()]) {
      if (this.mayWatch(options)) continue;
      this.stream.cancel(id);
      this.call.backpressure?.release();
      const more = { canceled: true, cancelReason: grpcText(new EtcdError('PermissionDenied')) };
      this.responses.send(controlResponse(this.header(), id, more));
    }
  }

  private header(): ResponseHeader {
    return headerOf(this.member, this.dependencies.hub.revision);
  }

  /** Uses one timer per call, with up to 10% jitter to spread out calls that started together. */
  private startProgress(): void {
    if (this.progressTimer !== undefined) return;
    const { progressNotifyIntervalMs, random, clock } = this.dependencies;
    const intervalMs = Math.max(progressNotifyIntervalMs, MIN_PROGRESS_INTERVAL_MS);
    const periodMs = intervalMs + Math.floor((random.uint32() / 2 ** 32) * (intervalMs / 10));
    const tick = (): void => {
      this.reportProgress();
      this.progressTimer = afterOnGrid(clock, periodMs, tick);
    };
    this.progressTimer = afterOnGrid(clock, periodMs, tick);
  }

  /** A watcher that was sent events in this period already knows its revision, and is left out. */
  private reportProgress(): void {
    for (const watcher of this.stream.watchers.values()) {
      if (!watcher.options.progressNotify) continue;
      if (watcher.quiet) this.stream.reportProgress(watcher);
      watcher.quiet = true;
    }
  }
}

const keyValuesOf = ({ options }: Watcher, events: readonly SharedEvent[] = []): number =>
  (options.prevKv ? 2 : 1) * events.length;

function optionsOf(request: WatchCreateRequest, key: Uint8Array): WatchOptions {
  return {
    key: latin1FromBytes(key),
    end: endOf(request.rangeEnd),
    startRevision: request.startRevision,
    prevKv: request.prevKv,
    noPut: request.filters.includes(FilterType.NOPUT),
    noDelete: request.filters.includes(FilterType.NODELETE),
    progressNotify: request.progressNotify,
    fragment: request.fragment,
  };
}

/**
 * Translates `range_end` for the hub. Without one, the watcher matches only its key, and with `\0`
 * its range has no upper bound.
 */
function endOf(rangeEnd: Uint8Array): string | undefined {
  if (rangeEnd.length === 0) return undefined;
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return END_OF_KEYS;
  return latin1FromBytes(rangeEnd);
}

const REPORTED_AUTH_ERRORS = ['InvalidAuthToken', 'AuthOldRevision', 'UserEmpty'] as const;

/** Formats cancel_reason as etcd does, using grpc-go's status text. */
function cancelReasonOf(error: unknown): string {
  if (error instanceof WatchRejectedError) return error.message;
  if (error instanceof StatusError) return grpcText(error);
  if (!isEtcdError(error)) throw error;
  const isReported = REPORTED_AUTH_ERRORS.some((code) => code === error.code);
  return grpcText(isReported ? error : new EtcdError('PermissionDenied'));
}

function grpcText({ status, message }: EtcdError | StatusError): string {
  const name = Object.entries(GrpcStatus).find(([, one]) => one === status)?.[0];
  return `rpc error: code = ${name} desc = ${message}`;
}

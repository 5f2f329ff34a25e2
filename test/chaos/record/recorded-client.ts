// The typed client, with every message that it sends and receives recorded on a tape.
import type { Writable } from 'node:stream';
import { wasNotExecuted } from '../../../node/src/foundation/client/retry.ts';
import { KvClient } from '../../../node/src/foundation/client/kv.ts';
import { LeaseClient } from '../../../node/src/foundation/client/lease.ts';
import type { ClientOptions } from '../../../node/src/foundation/client/options.ts';
import {
  Transport,
  type OpenStream,
  type UnaryOptions,
} from '../../../node/src/foundation/client/transport.ts';
import { WatchHub } from '../../../node/src/foundation/client/watch-hub.ts';
import { StatusError, GrpcStatus } from '../../../node/src/foundation/base/errors.ts';
import {
  LeaseService,
  WatchService,
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type WatchRequest,
  type WatchResponse,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import type { Method } from '../../../node/src/foundation/wire/index.ts';
import type { Tape, TapeRecord } from './tape.ts';

export interface RecordedClientOptions extends ClientOptions {
  readonly name: string;
  readonly tape: Tape;
  /** Maps a client URL to its member. */
  readonly hostOf: (url: string) => string;
}

export class RecordedClient extends KvClient {
  readonly leases: LeaseClient;
  readonly watches: WatchHub;
  readonly #transport: RecordingTransport;

  constructor(options: RecordedClientOptions) {
    const transport = new RecordingTransport(options);
    super(transport);
    this.leases = new LeaseClient(transport);
    this.watches = new WatchHub(transport);
    this.#transport = transport;
  }

  close(): void {
    this.watches.close();
    this.leases.close();
    this.#transport.close();
  }
}

class RecordingTransport extends Transport {
  readonly #options: RecordedClientOptions;

  constructor(options: RecordedClientOptions) {
    super(options);
    this.#options = options;
  }

  override async unary<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    options: UnaryOptions,
  ): Promise<Res> {
    const { name, tape } = this.#options;
    const record = tape.called(name, method.path, request);
    const attempts = new Attempts(() => {
      // A retried request may take effect twice, so the retry is recorded as a separate request
      // with an unknown outcome.
      if (options.retry === 'repeatable') tape.lost(tape.called(name, method.path, request));
    });
    try {
      const response = await super.unary(method, request, { ...options, attempts });
      tape.responded(record, response);
      return response;
    } catch (error) {
      // A retry that finds no connection is not counted as an attempt.
      const earlier = attempts.count - (wasNotExecuted(error) ? 0 : 1);
      tape.failed(record, error, options.retry === 'repeatable' && earlier > 0);
      throw error;
    } finally {
      if (options.attempts !== undefined) {
        options.attempts.count = attempts.count;
        options.attempts.sentMs = attempts.sentMs;
        options.attempts.mayHaveRun = attempts.mayHaveRun;
      }
    }
  }

  override async openStream<Req, Res>(
    method: Method<Req, Res>,
    signal: AbortSignal,
  ): Promise<OpenStream<Req, Res>> {
    const { name, tape, hostOf } = this.#options;
    const opened = await super.openStream(method, signal);
    // The path determines the message types.
    const path: string = method.path;
    if (path === WatchService.watch.path) {
      recordWatch(opened.call, tape, name, hostOf(opened.endpoint.url));
    } else if (path === LeaseService.leaseKeepAlive.path) {
      recordKeepAlive(opened.call, tape, name, path);
    }
    return opened;
  }
}

/** Reports each retry as it starts. */
class Attempts {
  mayHaveRun = false;
  sentMs = 0;
  readonly #repeated: () => void;
  #count = 0;

  constructor(repeated: () => void) {
    this.#repeated = repeated;
  }

  get count(): number {
    return this.#count;
  }

  set count(count: number) {
    this.#count = count;
    if (count > 1) this.#repeated();
  }
}

/** Calls `sent` with each message before it is written. */
function onWrite<Req>(call: Writable, sent: (message: Req) => void): void {
  // The only overload that the client uses.
  const write = call.write.bind(call) as (message: Req) => boolean;
  call.write = (message: Req): boolean => {
    sent(message);
    return write(message);
  };
}

function recordWatch(call: Writable, tape: Tape, client: string, host: string): void {
  const stream = tape.watchOpened(client, host);
  let isOpen = true;
  const close = (): void => {
    if (isOpen) tape.watchClosed(stream);
    isOpen = false;
  };
  onWrite(call, (request: WatchRequest) => tape.watchRequested(stream, request));
  call.on('data', (response: WatchResponse) => {
    if (isOpen) tape.watchResponse(stream, response);
  });
  call.on('error', close);
  call.on('end', close);
}

function recordKeepAlive(call: Writable, tape: Tape, client: string, path: string): void {
  const pending: { readonly id: bigint; readonly record: TapeRecord }[] = [];
  onWrite(call, (request: LeaseKeepAliveRequest) => {
    pending.push({ id: request.id, record: tape.called(client, path, request) });
  });
  call.on('data', (response: LeaseKeepAliveResponse) => {
    const index = pending.findIndex(({ id }) => id === response.id);
    const [responded] = index < 0 ? [] : pending.splice(index, 1);
    if (responded !== undefined) tape.responded(responded.record, response);
  });
  const close = (): void => {
    const broken = new StatusError(GrpcStatus.Unavailable, 'the stream broke');
    for (const { record } of pending.splice(0)) tape.failed(record, broken, false);
  };
  call.on('error', close);
  call.on('end', close);
}

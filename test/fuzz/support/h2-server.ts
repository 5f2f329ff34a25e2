// A server connection with one handler of each kind, on a fake socket and a stopped clock.
import type {
  BidiStreamHandler,
  ServerStreamHandler,
  UnaryHandler,
} from '../../../node/src/foundation/base/call.ts';
import { EtcdError } from '../../../node/src/foundation/base/errors.ts';
import type { Logger } from '../../../node/src/foundation/base/logger.ts';
import { FakeClock } from '../../../node/src/foundation/base/testing/fake-clock.ts';
import { ProcessBudget } from '../../../node/src/store/rpc/memory/budget.ts';
import { Dispatcher } from '../../../node/src/store/rpc/grpc/dispatch.ts';
import type { MethodEntry } from '../../../node/src/store/rpc/grpc/environment.ts';
import { Connection } from '../../../node/src/store/rpc/h2/connection.ts';
import { FairScheduler } from '../../../node/src/store/rpc/h2/fair-scheduler.ts';
import { FlushQueue, type Sender } from '../../../node/src/store/rpc/h2/sender.ts';
import { bodyOf, type HttpHandler } from '../../../node/src/store/rpc/http/exchange.ts';
import { serveHttp2 } from '../../../node/src/store/rpc/http/http2.ts';
import type { Codec } from '../../../node/src/foundation/wire/codec.ts';
import { PutRequest, PutResponse } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { FakeSocket } from './fake-socket.ts';

const put = (request: PutRequest): PutResponse => {
  if (request.key.length === 0) throw new EtcdError('EmptyKey');
  return PutResponse.create({});
};

const later: UnaryHandler<PutRequest, PutResponse> = async (request) => {
  await Promise.resolve();
  return put(request);
};

const list: ServerStreamHandler<PutRequest, PutResponse> = async (request, call, responses) => {
  for (let i = 0; i < request.value.length && !call.canceled; i++) {
    if (!responses.send(PutResponse.create({}))) await responses.drained();
  }
};

const echo: BidiStreamHandler<PutRequest, PutResponse> = async (requests, _call, responses) => {
  for await (const request of requests) {
    if (!responses.send(put(request))) await responses.drained();
  }
};

const page: HttpHandler = async (request, responder) => {
  const body = await bodyOf(request, 1000);
  responder.respond(200, { 'content-type': 'text/plain' }, `${request.method} ${body.length}`);
};

function method(path: string, kind: string, handler: unknown): MethodEntry {
  const codecs = {
    request: PutRequest as Codec<unknown>, // the handlers above are written for it
    response: PutResponse as Codec<unknown>, // as above
  };
  // Kinds match their handlers below.
  return { path, kind, handler, method: { path, kind, ...codecs } } as MethodEntry;
}

const METHODS = [
  method('/t.S/Put', 'unary', put),
  method('/t.S/Later', 'unary', later),
  method('/t.S/List', 'serverStream', list),
  method('/t.S/Echo', 'bidiStream', echo),
];

/** Flushes only on demand. */
class HandFlush extends FlushQueue {
  private waiting: Sender[] = [];

  override add(sender: Sender): void {
    this.waiting.push(sender);
  }

  /** Returns whether anything was waiting. */
  flush(): boolean {
    const senders = this.waiting;
    this.waiting = [];
    for (const sender of senders) sender.flush();
    return senders.length > 0;
  }
}

export class H2Server {
  readonly socket = new FakeSocket();
  readonly clock = new FakeClock();
  readonly budget = new ProcessBudget({ minBytes: 1 << 20, clock: this.clock });
  readonly connection: Connection;
  /** Error log lines, which indicate an unexpected exception. */
  readonly errors: string[] = [];
  private readonly flushQueue = new HandFlush(this.clock);

  constructor() {
    const logger: Logger = {
      debug: () => {},
      info: () => {},
      warn: (message, fields) => {
        if (message === 'HTTP handler failed' && !/too large/.test(String(fields?.['error']))) {
          this.errors.push(`${message}: ${String(fields?.['error'])}`);
        }
      },
      error: (message, fields) => {
        this.errors.push(`${message}: ${String(fields?.['error'])}`);
      },
    };
    const environment = {
      clock: this.clock,
      logger,
      maxMessageBytes: 2000,
      observer: undefined,
      before: undefined,
    };
    const dispatcher = new Dispatcher(environment);
    for (const entry of METHODS) dispatcher.register(entry);
    this.connection = new Connection(
      this.socket,
      { remoteAddress: 'fuzz', certificateCommonName: undefined, isSecure: false },
      {
        clock: this.clock,
        logger,
        budget: this.budget,
        flushQueue: this.flushQueue,
        readScheduler: new FairScheduler(this.clock),
        streamWindowBytes: 1000,
        connectionWindowBytes: 70_000,
        maxHeaderListBytes: 1000,
        maxConcurrentStreams: 5,
        pauseBytes: 1 << 20,
        keepaliveMinTimeMs: 0,
        keepaliveIntervalMs: 0,
        keepaliveTimeoutMs: 0,
        onRequest: (stream) => {
          const { contentType, grpcEncoding } = stream.head;
          // zlib's threads are nondeterministic, so another target covers compression.
          const isGrpc = contentType?.startsWith('application/grpc') === true;
          if (isGrpc && grpcEncoding !== 'gzip') dispatcher.dispatch(stream);
          else serveHttp2(stream, page, logger);
        },
        onClose: () => {},
      },
    );
  }

  receive(chunk: Uint8Array): void {
    // A destroyed socket receives nothing.
    if (!this.socket.destroyed) this.socket.emit('data', chunk);
  }

  /** Runs handlers and flushes until nothing is pending. */
  async settle(): Promise<void> {
    for (let quiet = 0; quiet < 2;) {
      for (let i = 0; i < 12; i++) await Promise.resolve();
      if (this.flushQueue.flush()) quiet = 0;
      else quiet++;
    }
  }
}

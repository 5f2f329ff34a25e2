// The server's cost per unary call, from request bytes to response bytes, in batches of 32.
import { SILENT_LOGGER } from '../../../foundation/base/logger.ts';
import type { Benchmarks, Operation } from '../../../foundation/base/testing/benchmark.ts';
import type { UnaryHandler } from '../../../foundation/base/call.ts';
import { PutRequest, PutResponse } from '../../../foundation/wire/gen/rpc.ts';
import { encode } from '../../../foundation/wire/codec.ts';
import { ProcessBudget } from '../memory/budget.ts';
import { Connection } from '../h2/connection.ts';
import { settingsFrame, windowUpdateFrame, writeUint32 } from '../h2/frames.ts';
import type { ConnectionOptions } from '../h2/options.ts';
import { FRAME_HEADER_BYTES, Flag, FrameType } from '../h2/protocol.ts';
import { FairScheduler } from '../h2/fair-scheduler.ts';
import { FlushQueue } from '../h2/sender.ts';
import { method, testClock } from '../testing/fixture.ts';
import { frame, messageFrame } from '../testing/raw-client.ts';
import { NullSocket } from '../testing/null-socket.ts';
import { Dispatcher } from './dispatch.ts';

const CALLS = 32;
const PATH = '/etcdserverpb.KV/Put';
const REQUEST = encode(
  PutRequest,
  PutRequest.create({
    key: Buffer.from('/registry/pods/default/web-0001'),
    value: new Uint8Array(256).fill(7),
  }),
);
const RESPONSE = PutResponse.create();
const FIELDS: readonly (readonly [string, string])[] = [
  [':method', 'POST'],
  [':scheme', 'http'],
  [':path', PATH],
  [':authority', '127.0.0.1:2379'],
  ['content-type', 'application/grpc'],
  ['user-agent', 'grpc-go/1.71.1'],
  ['te', 'trailers'],
];

interface Connected {
  readonly connection: Connection;
  readonly sink: NullSocket;
}

function connect(handler: UnaryHandler<unknown, unknown>): Connected {
  const dispatcher = new Dispatcher({
    clock: testClock,
    logger: SILENT_LOGGER,
    maxMessageBytes: 2 * 1024 * 1024,
    observer: undefined,
  });
  dispatcher.register(method(PATH, 'unary', handler));
  const options: ConnectionOptions = {
    clock: testClock,
    logger: SILENT_LOGGER,
    budget: new ProcessBudget({ minBytes: 256 * 1024 * 1024, clock: testClock }),
    flushQueue: new FlushQueue(testClock),
    readScheduler: new FairScheduler(testClock),
    streamWindowBytes: 64 * 1024,
    connectionWindowBytes: 4 * 1024 * 1024,
    maxHeaderListBytes: 64 * 1024,
    maxConcurrentStreams: 0xffff_ffff,
    pauseBytes: 1024 * 1024,
    keepaliveMinTimeMs: 5000,
    keepaliveIntervalMs: 0,
    keepaliveTimeoutMs: 20_000,
    onRequest: (stream) => dispatcher.dispatch(stream),
    onClose: () => {},
  };
  const sink = new NullSocket();
  const peer = { remoteAddress: '127.0.0.1:1', certificateCommonName: undefined, isSecure: false };
  const connection = new Connection(sink, peer, options);
  connection.received(settingsFrame([]));
  return { connection, sink };
}

/** Literal fields with incremental indexing (RFC 7541 section 6.2.1), without Huffman coding. */
function literals(): Buffer {
  const text = (part: string): number[] => [part.length, ...Buffer.from(part, 'latin1')];
  return Buffer.from(FIELDS.flatMap(([name, value]) => [0x40, ...text(name), ...text(value)]));
}

/** The same fields as dynamic table references. */
const indexed = (): Buffer =>
  Buffer.from(FIELDS.map((_field, i) => 0x80 | (61 + FIELDS.length - i)));

/** The HEADERS and DATA of one call. The stream ID is filled in later. */
function callFrames(block: Uint8Array): Buffer {
  const headers = frame(FrameType.Headers, Flag.EndHeaders, 0, block);
  return Buffer.concat([headers, messageFrame(0, REQUEST)]);
}

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Calls that arrive in one chunk and whose responses go out in one write. */
function calls(handler: UnaryHandler<unknown, unknown>): Operation {
  const { connection, sink } = connect(handler);
  let streamId = -1;
  const numbered = (frames: Buffer, headerBytes: number, times: number): Buffer => {
    for (let i = 0; i < times; i++) {
      const at = (i * frames.length) / times;
      streamId += 2;
      writeUint32(frames, at + 5, streamId);
      writeUint32(frames, at + FRAME_HEADER_BYTES + headerBytes + 5, streamId);
    }
    return frames;
  };
  const first = literals();
  connection.received(numbered(callFrames(first), first.length, 1));
  const block = indexed();
  const one = callFrames(block);
  const chunk = Buffer.concat(Array.from({ length: CALLS }, () => one));
  let acknowledged = 0;
  return async () => {
    const sent = sink.writtenBytes;
    connection.received(windowUpdateFrame(0, Math.max(1, sent - acknowledged)));
    acknowledged = sent;
    connection.received(numbered(chunk, block.length, CALLS));
    // One iteration for the handlers, and one for the flush.
    await nextTurn();
    await nextTurn();
    if (sink.writtenBytes === sent) throw new Error('no response was written');
  };
}

export const benchmarks: Benchmarks = {
  'rpc: a unary call, answered at once': {
    operationsPerCall: CALLS,
    calls: 50,
    start: () => calls(() => RESPONSE),
  },
  'rpc: a unary call, answered later': {
    operationsPerCall: CALLS,
    calls: 50,
    start: () => calls(() => Promise.resolve().then(() => RESPONSE)),
  },
};

// A client with its own connection, over gRPC, JSON or a WebSocket. It reads only as fast as its
// caller takes the responses, which client libraries do not allow.
import { on, once } from 'node:events';
import { Agent, request as httpRequest, type IncomingMessage } from 'node:http';
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { WebSocket } from 'ws';
import { grpcMessage } from '../../node/src/store/rpc/testing/raw-client.ts';
import { METHOD_MESSAGES } from '../../node/src/foundation/wire/gen/json-fields.ts';
import { decode, encode, type Method } from '../../node/src/foundation/wire/index.ts';
import { jsonFromMessage } from '../../node/src/foundation/wire/json/to-json.ts';
import { routeOf, type Transport } from './transports.ts';
import { parseWithoutValues, type Message } from './tally.ts';

const PREFIX_BYTES = 5;
const NEWLINE = 10;
/** Users or roles changed during the request. etcd's clients retry it too. */
const AUTH_CHANGED = /revision of auth store is old/;
/** Only a call that hangs takes this long. */
export const CALL_TIMEOUT_MS = 120_000;

export interface Call {
  readonly method: Method<unknown, unknown>;
  /** Encoded. Only a watch has several. */
  readonly requests: readonly Uint8Array[];
}

export const callOf = <Req>(method: Method<Req, unknown>, ...requests: Partial<Req>[]): Call => ({
  method: method as Method<unknown, unknown>,
  requests: requests.map((fields) => encode(method.request, method.request.create(fields))),
});

/** Runs before the first byte of a response is read, and before each later chunk. */
type Pace = () => Promise<void> | undefined;

export class Client implements Disposable {
  readonly transport: Transport;
  readonly #url: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #cleanup = new DisposableStack();
  readonly #agent = this.#cleanup.adopt(new Agent({ keepAlive: true }), (one) => one.destroy());
  #session: ClientHttp2Session | undefined;

  constructor(url: string, transport: Transport = 'grpc', token?: string) {
    this.#headers = token === undefined ? {} : { authorization: token };
    this.#url = url;
    this.transport = transport;
  }

  /** @throws the call's error, or that of its connection */
  async *responses(call: Call, pace: Pace = () => undefined): AsyncGenerator<Message> {
    if (this.transport === 'grpc') return yield* this.#grpc(call, pace);
    const type = METHOD_MESSAGES[call.method.path]![0];
    const bodies = call.requests.map((bytes) => jsonFromMessage(type, bytes));
    const url = this.#url + routeOf(call.method.path);
    const texts =
      this.transport === 'json' ? this.#http(url, bodies, pace) : this.#socket(url, bodies, pace);
    for await (const text of texts) {
      const parsed = parseWithoutValues(text);
      const { message } = (parsed['error'] ?? parsed) as Message;
      if (typeof message === 'string') throw new Error(message);
      yield (parsed['result'] ?? parsed) as Message;
    }
  }

  async unary(call: Call): Promise<Message> {
    let response: Message | undefined;
    const read = async (): Promise<void> => {
      try {
        for await (response of this.responses(call));
      } catch (error) {
        if (!AUTH_CHANGED.test(String(error))) throw error;
        await read();
      }
    };
    await within(CALL_TIMEOUT_MS, call.method.path, read());
    if (response === undefined) throw new Error('the call ended without a response');
    return response;
  }

  [Symbol.dispose](): void {
    this.#cleanup.dispose();
  }

  async *#grpc({ method, requests }: Call, pace: Pace): AsyncGenerator<Message> {
    const options = { maxSessionMemory: 4096, settings: { initialWindowSize: 1 << 20 } };
    this.#session ??= this.#cleanup.adopt(
      connect(this.#url, options).on('error', () => {}),
      (session) => session.destroy(),
    );
    const headers = { ':method': 'POST', ':path': method.path, 'content-type': 'application/grpc' };
    const stream = this.#session.request({ ...headers, ...this.#headers }).on('error', () => {});
    let ending: Message = {};
    stream.on('response', (fields) => (ending = fields));
    stream.on('trailers', (fields) => (ending = fields));
    stream.end(Buffer.concat(requests.map((bytes) => grpcMessage(bytes))));
    let chunks: Buffer[] = [];
    let heldBytes = 0;
    let neededBytes = PREFIX_BYTES;
    await pace();
    for await (const chunk of chunksOf(stream)) {
      chunks.push(chunk);
      for (heldBytes += chunk.length; heldBytes >= neededBytes;) {
        const held = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
        chunks = [held];
        neededBytes = PREFIX_BYTES + held.readUInt32BE(1);
        if (heldBytes < neededBytes) break;
        yield decode(method.response, held.subarray(PREFIX_BYTES, neededBytes)) as Message;
        chunks = [held.subarray(neededBytes)];
        heldBytes -= neededBytes;
        neededBytes = PREFIX_BYTES;
      }
      await pace();
    }
    if (ending['grpc-status'] !== '0')
      throw new Error(decodeURIComponent(String(ending['grpc-message'] ?? 'no status')));
  }

  async *#http(url: string, bodies: string[], pace: Pace): AsyncGenerator<Buffer> {
    const options = { method: 'POST', agent: this.#agent, headers: this.#headers };
    const request = httpRequest(url, options).on('error', () => {});
    const [response] = (await once(request.end(bodies.join('\n')), 'response')) as [
      IncomingMessage,
    ];
    const chunks: Buffer[] = [];
    await pace();
    for await (let chunk of response as AsyncIterable<Buffer>) {
      for (let end; (end = chunk.indexOf(NEWLINE)) >= 0; chunk = chunk.subarray(end + 1))
        yield Buffer.concat([...chunks.splice(0), chunk.subarray(0, end)]);
      if (chunk.length > 0) chunks.push(chunk);
      await pace();
    }
    if (chunks.length > 0) yield Buffer.concat(chunks.splice(0));
  }

  async *#socket(url: string, bodies: string[], pace: Pace): AsyncGenerator<Buffer> {
    const socket = new WebSocket(url, { maxPayload: 0, headers: this.#headers }).on(
      'error',
      () => {},
    );
    this.#cleanup.defer(() => socket.terminate());
    try {
      await once(socket, 'open');
      const messages = on(socket, 'message', { close: ['close'] });
      for (const body of bodies) socket.send(body);
      const wait = async (): Promise<void> => {
        socket.pause();
        await pace();
        socket.resume();
      };
      await wait();
      for await (const [message] of messages) {
        yield message as Buffer;
        await wait();
      }
    } finally {
      socket.terminate();
    }
  }
}

export function within<T>(timeoutMs: number, what: string, work: Promise<T>): Promise<T> {
  const late = Promise.withResolvers<never>();
  const fail = (): void => late.reject(new Error(`${what} did not end in ${timeoutMs / 1000} s`));
  const timer = setTimeout(fail, timeoutMs);
  return Promise.race([work, late.promise]).finally(() => clearTimeout(timer));
}

/** The status tells how a call ended. A stream without a body is closed before it is read. */
async function* chunksOf(stream: ClientHttp2Stream): AsyncGenerator<Buffer> {
  try {
    yield* stream as AsyncIterable<Buffer>;
  } catch {
    // The caller reports the missing status.
  }
}

// Clients of the three protocols. They obey flow control, and only count what they receive.
import { settingsFrame } from '../../../node/src/store/rpc/h2/frames.ts';
import { CLIENT_PREFACE, FrameType, SettingId } from '../../../node/src/store/rpc/h2/protocol.ts';
import { HpackDecoder } from '../../../node/src/store/rpc/hpack/decoder.ts';
import {
  REQUEST,
  frame,
  grpcMessage,
  headersFrame,
  uint32,
} from '../../../node/src/store/rpc/testing/raw-client.ts';
import { METHOD_MESSAGES } from '../../../node/src/foundation/wire/gen/json-fields.ts';
import { messageFromJson } from '../../../node/src/foundation/wire/json/from-json.ts';
import type { Link } from './link.ts';

export interface Call {
  readonly method: 'Range' | 'Put' | 'Txn' | 'Watch';
  readonly json: object;
  /** The key that it writes. */
  readonly key?: string;
  /** For each tick, if a gRPC client reads this response more slowly than its link allows. */
  rateBytes?: number;
  receivedBytes: number;
  /** `ok`, `canceled`, `disconnected` or the server's error. */
  outcome?: string;
}

export abstract class Client {
  readonly link: Link;
  readonly calls: Call[] = [];
  protected readonly random: () => number;

  constructor(link: Link, random: () => number) {
    this.link = link;
    this.random = random;
  }

  abstract start(call: Call): void;
  /** Handles what has arrived, and sends what it may. */
  abstract step(): void;

  startTick(): void {
    this.link.startTick();
  }

  cancel(call: Call): void {
    call.outcome ??= 'canceled';
    this.link.destroy();
  }
}

class GrpcClient extends Client {
  private readonly hpack = new HpackDecoder(4096, 65_536);
  private readonly streams = new Map<number, { call: Call; body: Buffer; windowBytes: number }>();
  private initialBytes = 65_535;
  private windowBytes = 65_535;
  private lastId = -1;

  start(call: Call): void {
    if (this.lastId < 0) this.link.send(CLIENT_PREFACE, settingsFrame([]));
    const path = `/etcdserverpb.${call.method === 'Watch' ? 'Watch' : 'KV'}/${call.method}`;
    const body = grpcMessage(messageFromJson(METHOD_MESSAGES[path]![0], call.json));
    this.streams.set((this.lastId += 2), { call, body, windowBytes: this.initialBytes });
    const head = REQUEST.map(([name, value]) => [name, name === ':path' ? path : value] as const);
    this.link.send(headersFrame(this.lastId, head));
  }

  override startTick(): void {
    super.startTick();
    for (const [id, { call }] of this.streams)
      if (call.rateBytes && call.receivedBytes > 0)
        this.link.send(frame(FrameType.WindowUpdate, 0, id, uint32(call.rateBytes)));
  }

  override cancel(call: Call): void {
    const [id] = [...this.streams].find(([, one]) => one.call === call) ?? [];
    if (id === undefined) return;
    this.link.send(frame(FrameType.RstStream, 0, id, uint32(8)));
    this.end(id, 'canceled');
  }

  step(): void {
    const { link } = this;
    while (link.inbox.length >= 9) {
      const got = link.consume(9 + link.inbox.readUIntBE(0, 3));
      if (got === undefined) break;
      this.receive(got[3]!, got.readUInt32BE(5), got.subarray(9));
    }
    // Frames of any size, from the streams in any order.
    while (this.windowBytes > 0 && link.unsentBytes < Math.min(link.rateBytes, 100_000)) {
      const ready = [...this.streams].filter(([, one]) => one.body.length && one.windowBytes > 0);
      if (ready.length === 0) return;
      const [id, stream] = ready[Math.floor(this.random() * ready.length)]!;
      const most = this.random() < 0.1 ? 3 : 16_384;
      const part = stream.body.subarray(0, Math.min(most, stream.windowBytes, this.windowBytes));
      stream.body = stream.body.subarray(part.length);
      stream.windowBytes -= part.length;
      this.windowBytes -= part.length;
      link.send(frame(FrameType.Data, stream.body.length === 0 ? 1 : 0, id, part));
    }
  }

  private receive(type: number, id: number, payload: Buffer): void {
    const stream = this.streams.get(id);
    if (type === FrameType.Data) {
      if (stream) stream.call.receivedBytes += payload.length;
      for (const one of stream?.call.rateBytes ? [0] : [0, id])
        this.link.send(frame(FrameType.WindowUpdate, 0, one, uint32(payload.length)));
    } else if (type === FrameType.WindowUpdate) {
      if (id === 0) this.windowBytes += payload.readUInt32BE();
      else if (stream) stream.windowBytes += payload.readUInt32BE();
    } else if (type === FrameType.Settings && payload[1] === SettingId.InitialWindowSize) {
      const change = payload.readUInt32BE(2) - this.initialBytes;
      this.initialBytes += change;
      for (const one of this.streams.values()) one.windowBytes += change;
      this.link.send(frame(FrameType.Settings, 1, 0));
    } else if (type === FrameType.Headers) {
      const { fields } = this.hpack.decode(payload, 0, payload.length);
      const [status, message] = ['grpc-status', 'grpc-message'].map(
        (wanted) => fields.find(({ name }) => name === wanted)?.value,
      );
      if (status !== undefined) this.end(id, status === '0' ? 'ok' : `${message}`);
    } else if (type === FrameType.RstStream) this.end(id, `reset ${payload.readUInt32BE()}`);
  }

  private end(id: number, outcome: string): void {
    const stream = this.streams.get(id);
    if (stream) stream.call.outcome = outcome;
    this.streams.delete(id);
  }
}

const urlOf = ({ method }: Call) => `/v3/${method === 'Watch' ? '' : 'kv/'}${method.toLowerCase()}`;

/** For one call. */
class JsonClient extends Client {
  protected head = '';
  protected text = '';

  start(call: Call): void {
    const body = JSON.stringify(call.json);
    const rest =
      this.random() < 0.7
        ? `Content-Length: ${body.length}\r\n\r\n${body}`
        : `Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`;
    this.link.send(Buffer.from(`POST ${urlOf(call)} HTTP/1.1\r\nHost: x\r\n${rest}`));
  }

  step(): void {
    const { link } = this;
    const call = this.calls[0]!;
    if (!this.head && !link.inbox.includes('\r\n\r\n')) return;
    this.head ||= String(link.consume(link.inbox.indexOf('\r\n\r\n') + 4));
    this.readBody(call);
  }

  protected readBody(call: Call): void {
    const part = this.link.consume(this.link.inbox.length)!;
    call.receivedBytes += part.length;
    if (call.receivedBytes === Number(/content-length: (\d+)/.exec(this.head)?.[1]))
      call.outcome ??= this.head.includes(' 200 ') ? 'ok' : String(part);
  }
}

class WebSocketClient extends JsonClient {
  private hasSent = false;

  override start(call: Call): void {
    const key = `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${btoa('0123456789abcdef')}`;
    const upgrade = `Connection: Upgrade\r\nUpgrade: websocket\r\n${key}`;
    this.link.send(Buffer.from(`GET ${urlOf(call)} HTTP/1.1\r\nHost: x\r\n${upgrade}\r\n\r\n`));
  }

  protected override readBody(call: Call): void {
    const { link } = this;
    if (!this.hasSent) {
      const body = Buffer.from(JSON.stringify(call.json));
      // A text frame with a 64-bit length and a mask of zeros.
      link.send(Buffer.of(0x81, 0xff), uint32(0), uint32(body.length), uint32(0), body);
      this.hasSent = true;
    }
    const part = link.consume(link.inbox.length)!;
    call.receivedBytes += part.length;
    if (this.text.length < 200) this.text += String(part.subarray(0, 200));
    const isClosed = part.subarray(-2).includes(0x88);
    if (isClosed) call.outcome ??= this.text.includes('"result"') ? 'ok' : this.text;
  }
}

export const PROTOCOLS = { grpc: GrpcClient, json: JsonClient, websocket: WebSocketClient };
export type Protocol = keyof typeof PROTOCOLS;

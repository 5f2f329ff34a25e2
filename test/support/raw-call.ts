// Makes one gRPC call frame by frame on its own connection, to show how the server ended it, which
// gRPC libraries hide.
import { pingFrame, resetFrame } from '../../node/src/store/rpc/h2/frames.ts';
import { ErrorCode, Flag, FrameType } from '../../node/src/store/rpc/h2/protocol.ts';
import {
  REQUEST,
  RawClient,
  headersFrame,
  messageFrame,
  type Frame,
} from '../../node/src/store/rpc/testing/raw-client.ts';
import { KVService, PutRequest, WatchService } from '../../node/src/foundation/wire/gen/rpc.ts';
import { encode } from '../../node/src/foundation/wire/index.ts';

type Headers = Readonly<Record<string, string>>;

const WAIT_MS = 90_000;

export class RawCall {
  readonly #client: RawClient;
  #streamId = -1;

  private constructor(client: RawClient) {
    this.#client = client;
  }

  static async connect(url: string): Promise<RawCall> {
    return new RawCall(await RawClient.open(Number(new URL(url).port)));
  }

  /** Opens streams that stay open, to use up the server's limit. */
  occupy(streams: number): this {
    for (let i = 0; i < streams; i++) this.#open(WatchService.watch.path, {});
    return this;
  }

  put(key: string, headers: Headers = {}, valueBytes = 1): this {
    const request = PutRequest.create({ key: Buffer.from(key), value: Buffer.alloc(valueBytes) });
    this.#open(KVService.put.path, headers);
    this.#client.send(messageFrame(this.#streamId, encode(PutRequest, request)));
    return this;
  }

  /** Resolves once the server has read everything sent. */
  async received(): Promise<void> {
    this.#client.send(pingFrame(false, Buffer.alloc(8)));
    await this.#client.until((frame) => isPing(frame, Flag.Ack), WAIT_MS);
  }

  cancel(): void {
    this.#client.send(resetFrame(this.#streamId, ErrorCode.Cancel));
  }

  /** Acknowledges the shutdown PING, after which the server announces its last stream. */
  async acknowledgeShutdown(): Promise<void> {
    const ping = await this.#client.until((frame) => isPing(frame, 0), WAIT_MS);
    if (ping !== undefined) this.#client.send(pingFrame(true, ping.payload));
  }

  /**
   * Returns text such as `status 14: etcdserver: request timed out` or `reset 8`, and closes the
   * connection.
   */
  async ending(): Promise<string> {
    const last = await this.#client.until((frame) => this.#endingIn(frame) !== undefined, WAIT_MS);
    this.close();
    return (last && this.#endingIn(last)) ?? 'connection closed';
  }

  close(): void {
    this.#client.close();
  }

  #endingIn({ type, streamId, headers, payload }: Frame): string | undefined {
    if (type === FrameType.GoAway)
      return payload.readUInt32BE(0) < this.#streamId ? 'excluded by GOAWAY' : undefined;
    if (streamId !== this.#streamId) return undefined;
    if (type === FrameType.RstStream) return `reset ${payload.readUInt32BE(0)}`;
    const { 'grpc-status': status, 'grpc-message': message = '' } = headers;
    return status && `status ${status}: ${decodeURIComponent(message)}`;
  }

  #open(path: string, headers: Headers): void {
    this.#streamId += 2;
    const fields = { ...Object.fromEntries(REQUEST), ':path': path, ...headers };
    this.#client.send(headersFrame(this.#streamId, Object.entries(fields)));
  }
}

const isPing = (frame: Frame, flags: number): boolean =>
  frame.type === FrameType.Ping && frame.flags === flags;

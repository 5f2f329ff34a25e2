// The JSON gateway serves gRPC methods to plain HTTP clients (curl, browsers, Patroni, APISIX),
// compatibly with etcd's grpc-gateway. For example: POST /v3/kv/range with {"key":"Zm9v"}. The
// module is loaded on first use.
import { WebSocketServer, type WebSocket } from 'ws';
import { GrpcStatus } from '../../../foundation/base/errors.ts';
import type { CallEnvironment, MethodEntry } from '../grpc/environment.ts';
import {
  bodyOf,
  addOrReject,
  type HttpHead,
  type HttpRequest,
  type HttpResponder,
} from '../http/exchange.ts';
import type { RawUpgrade } from '../http/http1.ts';
import { reservesRequest } from '../memory/reservation.ts';
import { LinesOutput, WholeOutput } from './http-output.ts';
import { JsonCall, type CallOutput, type Requests } from './json-call.ts';
import { JsonConverter } from './json-responses.ts';
import { JsonValues } from './json-values.ts';
import { methodAt } from './routes.ts';
import { SocketOutput, messagesOf, withToken } from './web-socket.ts';
import { Charge } from '../memory/charge.ts';

/** Allows for base64, which adds a third, and for field names. */
const JSON_PART = 2;

export interface GatewayDeps {
  readonly environment: CallEnvironment;
  readonly methodOf: (path: string) => MethodEntry | undefined;
}

export class JsonGateway {
  private readonly deps: GatewayDeps;
  private readonly sockets: WebSocketServer;
  private readonly converter: JsonConverter;
  private readonly maxBodyBytes: number;

  constructor(deps: GatewayDeps) {
    this.deps = deps;
    this.converter = new JsonConverter(deps.environment.clock);
    this.maxBodyBytes = JSON_PART * deps.environment.maxMessageBytes;
    this.sockets = new WebSocketServer({
      noServer: true,
      maxPayload: this.maxBodyBytes,
      handleProtocols: (protocols) => (protocols.has('Bearer') ? 'Bearer' : false),
    });
  }

  /** Handles a request under /v3/. */
  async serve(request: HttpRequest, responder: HttpResponder): Promise<void> {
    const entry = this.entryFor(request);
    if (entry === undefined) {
      new WholeOutput(responder).fail(GrpcStatus.NotFound, 'Not Found');
      return;
    }
    if (request.method !== 'POST') {
      new WholeOutput(responder).fail(GrpcStatus.Unimplemented, 'Method Not Allowed');
      return;
    }
    if (!reservesRequest(entry)) request.keepOpen?.();
    const isWhole = entry.kind === 'unary';
    const output = isWhole ? new WholeOutput(responder) : new LinesOutput(responder);
    const hold = (bytes: number): void => request.hold(bytes);
    const values = isWhole
      ? () => this.firstValue(request, entry)
      : valuesOf(piecesOf(request), this.maxBodyBytes, hold);
    await this.run(entry, request, output, values, (gone) => responder.onClose(gone));
  }

  /** Handles a WebSocket upgrade. */
  upgrade(head: HttpHead, { request, socket, head: first, hold }: RawUpgrade): void {
    const entry = this.entryFor(head);
    if (entry === undefined) {
      socket.once('finish', () => socket.destroy());
      socket.end('HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
      return;
    }
    this.sockets.handleUpgrade(request, socket, first, (accepted: WebSocket) => {
      const output = new SocketOutput(accepted, hold, head.reservation);
      accepted.on('error', () => accepted.terminate());
      accepted.once('close', () => head.reservation?.close());
      const messages = messagesOf(accepted, socket, hold, reservationFor(head, entry));
      const charge = new Charge(hold);
      const values = valuesOf(messages, this.maxBodyBytes, (bytes) => addOrReject(charge, bytes));
      void this.run(entry, withToken(head), output, values, (gone) => accepted.once('close', gone));
    });
  }

  private entryFor({ url }: HttpHead): MethodEntry | undefined {
    const method = methodAt(url.replace(/\?.*$/s, ''));
    return method === undefined ? undefined : this.deps.methodOf(method);
  }

  private async run(
    entry: MethodEntry,
    head: HttpHead,
    output: CallOutput,
    values: Requests,
    onGone: (callback: () => void) => void,
  ): Promise<void> {
    let call: JsonCall;
    try {
      call = new JsonCall(this.deps.environment, entry, head, output, this.converter);
    } catch (error) {
      // The constructor throws nothing else.
      output.fail(GrpcStatus.InvalidArgument, (error as Error).message);
      return;
    }
    onGone(() => call.cancel());
    await call.run(values);
  }

  /** Reads the whole body before the call starts. */
  private async firstValue(request: HttpRequest, entry: MethodEntry): Promise<string | undefined> {
    const body = await bodyOf(request, this.maxBodyBytes, reservationFor(request, entry));
    const values = new JsonValues(this.maxBodyBytes);
    return values.push(body).next().value ?? values.end();
  }
}

const reservationFor = ({ reservation }: HttpHead, entry: MethodEntry) =>
  reservesRequest(entry) ? reservation : undefined;

async function* piecesOf(request: HttpRequest): AsyncGenerator<Uint8Array> {
  for (;;) {
    const piece = await request.read();
    if (piece === undefined) return;
    request.hold(piece.length);
    yield piece;
    request.hold(-piece.length);
  }
}

/** @param hold charges the bytes buffered for an incomplete value */
async function* valuesOf(
  pieces: AsyncIterable<Uint8Array>,
  maxBytes: number,
  hold: (bytes: number) => void,
): AsyncGenerator<string> {
  const values = new JsonValues(maxBytes);
  for await (const piece of pieces) {
    const heldBytes = values.heldBytes;
    yield* values.push(piece);
    hold(values.heldBytes - heldBytes);
  }
  const rest = values.end();
  if (rest !== undefined) yield rest;
}

// Bidirectional gateway streams over WebSocket, with one JSON object per message (etcd:
// tmc/grpc-websocket-proxy).
import { on } from 'node:events';
import type { Duplex } from 'node:stream';
import type { RawData, WebSocket } from 'ws';
import { GrpcStatus } from '../../../foundation/base/errors.ts';
import { clientDisconnected, type HttpHead } from '../http/exchange.ts';
import type { MemoryAccount } from '../memory/account.ts';
import type { Reservation } from '../memory/reservation.ts';
import { errorJson } from './http-output.ts';
import type { CallOutput } from './json-call.ts';
import { Charge } from '../memory/charge.ts';

/** `send` returns false above this size, and `drained` resolves below half of it. */
const QUEUE_BYTES = 128 * 1024;
const QUEUED_REQUESTS = 16;
/** Header size of a client's ping or pong, including the mask (RFC 6455 section 5.2). */
const CONTROL_HEAD_BYTES = 6;

export class SocketOutput implements CallOutput {
  readonly envelope = ['{"result":', '}'] as const;
  private readonly socket: WebSocket;
  private readonly hold: MemoryAccount;
  private readonly reservation: Reservation | undefined;
  private readonly waiters: (() => void)[] = [];
  private unsentMessages = 0;
  private isEnded = false;

  constructor(socket: WebSocket, hold: MemoryAccount, reservation?: Reservation) {
    this.reservation = reservation;
    this.socket = socket;
    this.hold = hold;
    socket.once('close', () => this.wake());
  }

  drained(): Promise<void> {
    if (this.hasCapacity) return Promise.resolve();
    return new Promise((resolve) => this.waiters.push(resolve));
  }

  /** Closing gives the client only 30 seconds, so it starts after the last write. */
  end(): void {
    this.isEnded = true;
    if (this.unsentMessages === 0) this.socket.close();
  }

  fail(status: GrpcStatus, message: string): void {
    this.send(Buffer.from(`{"error":${errorJson(status, message)}}`));
    this.end();
  }

  /** A closing socket reports no capacity, so the handler waits until it is closed. */
  private get hasCapacity(): boolean {
    const { socket } = this;
    if (socket.readyState !== socket.OPEN) return socket.readyState === socket.CLOSED;
    return socket.bufferedAmount <= QUEUE_BYTES / 2;
  }

  /** Disconnects a client that has stopped reading. */
  send(json: Uint8Array): boolean {
    const { socket, hold } = this;
    const { length } = json;
    if (!hold.tryAddResponse(length, this.reservation?.bytes)) {
      hold.evict();
      return false;
    }
    this.unsentMessages++;
    socket.send(json, { binary: false }, () => {
      hold.addResponse(-length);
      if (--this.unsentMessages === 0 && this.isEnded) socket.close();
      if (this.hasCapacity) this.wake();
    });
    return socket.bufferedAmount < QUEUE_BYTES;
  }

  private wake(): void {
    for (const wake of this.waiters.splice(0)) wake();
  }
}

/**
 * Yields a socket's messages, with backpressure, until it closes. Unread and partial messages are
 * charged to the budget, and the socket is closed if it exceeds it.
 * @param reservation covers the first message, which then waits for memory instead
 */
export function messagesOf(
  socket: WebSocket,
  raw: Duplex,
  hold: MemoryAccount,
  reservation?: Reservation,
): AsyncIterable<Uint8Array> {
  const charge = new Charge(hold);
  let receivedBytes = 0;
  /** The value of `receivedBytes` at the end of each queued message. */
  const ends: number[] = [];
  let upload = reservation;
  let uploadedBytes = 0;
  upload?.setReceiving(true);
  raw.prependListener('data', (chunk: Buffer) => {
    if (upload === undefined) {
      receivedBytes += chunk.length;
      if (!charge.tryAdd(chunk.length)) hold.evict();
    } else if ((uploadedBytes += chunk.length) > upload.bytes) {
      void upload.reserve(2 * uploadedBytes)?.then(() => socket.resume());
      if (upload.isWaiting) socket.pause();
    }
  });
  socket.on('message', () => {
    upload?.setReceiving(false);
    upload = undefined;
    ends.push(receivedBytes);
  });
  // Release control frames immediately, because one may arrive every second for months.
  const forget = (data: Buffer): void => {
    if (upload) uploadedBytes -= CONTROL_HEAD_BYTES + data.length;
    const bytes = Math.min(CONTROL_HEAD_BYTES + data.length, receivedBytes);
    receivedBytes -= bytes;
    charge.shrink(bytes);
  };
  socket.on('ping', forget);
  socket.on('pong', forget);
  const options = { close: ['close'], highWaterMark: QUEUED_REQUESTS, lowWaterMark: 1 };
  const messages = on(socket, 'message', options);
  return (async function* () {
    let releasedBytes = 0;
    try {
      for await (const [data] of messages) {
        // By default, ws delivers each message as a single Buffer.
        yield data as Exclude<RawData, Buffer[] | ArrayBuffer>;
        const end = Math.min(ends.shift() ?? releasedBytes, receivedBytes);
        charge.shrink(end - releasedBytes);
        releasedBytes = end;
      }
    } catch {
      // A protocol violation or an oversized message. ws has already notified the client.
      throw clientDisconnected();
    }
  })();
}

/**
 * Browsers cannot set WebSocket headers, so the token arrives as a subprotocol (`Bearer, TOKEN`) or
 * a cookie.
 */
export function withToken(head: HttpHead): HttpHead {
  const { 'sec-websocket-protocol': protocol = '', cookie = '' } = head.headers;
  const token =
    /(?:^|;\s*)token=([^;]*)/.exec(cookie)?.[1] ?? /Bearer\s*,\s*([^\s,]+)/.exec(protocol)?.[1];
  if (token === undefined) return head;
  const { method, url, remoteAddress, certificateCommonName, isSecure, httpVersion } = head;
  return {
    method,
    url,
    remoteAddress,
    certificateCommonName,
    isSecure,
    httpVersion,
    reservation: head.reservation,
    headers: { ...head.headers, authorization: `Bearer ${token}` },
  };
}

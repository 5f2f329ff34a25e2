// Sends the database to a member that is too far behind to catch up from the log.
//   POST /raft/snapshot   | 8 bytes: length | raftpb.Message (MsgSnap) | the database file |
import type { ClientRequest } from 'node:http';
import { freeBytes } from '../../foundation/base/bytes.ts';
import { flushedBytesOf } from '../../foundation/platform/connections/write-progress.ts';
import { readBody, responseTo } from '../../foundation/platform/http.ts';
import { RAFT_ROUTES } from '../../foundation/wire/peer-routes.ts';
import { encodeMessageFrame } from './codec/message.ts';
import { openRequest, type PeerResponse } from './http-client.ts';
import {
  RESPONSE_LIMIT_BYTES,
  SNAPSHOT_RESPONSE_TIMEOUT_MS,
  SNAPSHOT_STALL_TIMEOUT_MS,
} from './limits.ts';
import type { OutgoingSnapshot } from './options.ts';
import type { PeerAddress } from './peer-address.ts';
import { observeSend } from './snapshot-events.ts';

export class SnapshotSender {
  private readonly peer: PeerAddress;
  /** For each transfer, how much had been sent at the last check, and when that last increased. */
  private readonly requests = new Map<ClientRequest, { bytes: number; sinceMs: number }>();

  constructor(peer: PeerAddress) {
    this.peer = peer;
  }

  /** Resolves to true on success. Never rejects. */
  async send(snapshot: OutgoingSnapshot): Promise<boolean> {
    const { context, id } = this.peer;
    const isSent = await observeSend(context, snapshot, () =>
      this.peer.deliver((url) => this.post(url, snapshot)),
    );
    if (isSent) context.metrics.sentBytes?.(id, snapshot.sizeBytes);
    else context.metrics.sentFailure?.(id);
    return isSent;
  }

  cancel(reason: string): void {
    for (const request of this.requests.keys()) request.destroy(new Error(reason));
  }

  /**
   * Call periodically while the link seems broken. A transfer can cause that itself by filling the
   * link, so one that advances continues.
   */
  cancelIfStalled(): void {
    const { clock, linkTimeoutMs } = this.peer.context;
    const nowMs = clock.monotonicMs();
    for (const [request, last] of this.requests) {
      const bytes = request.socket?.connecting === false ? flushedBytesOf(request.socket) : 0;
      if (bytes > last.bytes) this.requests.set(request, { bytes, sinceMs: nowMs });
      else if (nowMs - last.sinceMs >= linkTimeoutMs)
        request.destroy(new Error('the link to the peer is broken'));
    }
  }

  private async post(url: string, snapshot: OutgoingSnapshot): Promise<PeerResponse> {
    const { context, id } = this.peer;
    const headers = { ...context.headersFor(id), 'Content-Type': 'application/octet-stream' };
    const request = openRequest('POST', url, RAFT_ROUTES.snapshot.path, headers, context.agent);
    this.requests.set(request, { bytes: 0, sinceMs: -Infinity });
    const responded = responseTo(request);
    responded.catch(() => {}); // awaited below, after the body is written
    try {
      await this.writeBody(request, snapshot);
      const response = await this.within(SNAPSHOT_RESPONSE_TIMEOUT_MS, request, responded);
      const body = await readBody(response, RESPONSE_LIMIT_BYTES);
      return { status: response.statusCode ?? 0, headers: response.headers, body };
    } finally {
      this.requests.delete(request);
      request.destroy();
    }
  }

  /**
   * Writes with backpressure. Returns early if the receiver responds before the body is complete.
   */
  private async writeBody(request: ClientRequest, snapshot: OutgoingSnapshot): Promise<void> {
    let responded = false;
    const isOver = (): boolean => responded || request.destroyed;
    let wake = (): void => {};
    request.once('response', () => (responded = true));
    for (const event of ['drain', 'response', 'close']) request.on(event, () => wake());
    request.write(encodeMessageFrame(snapshot.message));
    let sentBytes = 0;
    for await (const piece of snapshot.database) {
      if (isOver()) break;
      sentBytes += piece.length;
      if (request.write(piece)) continue;
      const drained = new Promise<void>((resolve) => (wake = resolve));
      await this.within(SNAPSHOT_STALL_TIMEOUT_MS, request, drained);
      // After a response or close, as opposed to a drain, the socket may still be reading this
      // piece.
      if (!isOver()) freeBytes(piece);
    }
    if (isOver()) return;
    if (sentBytes !== snapshot.sizeBytes) {
      throw new Error(`snapshot has ${sentBytes} bytes, expected ${snapshot.sizeBytes}`);
    }
    request.end();
  }

  private async within<T>(timeoutMs: number, request: ClientRequest, work: Promise<T>): Promise<T> {
    const timer = this.peer.context.clock.after(timeoutMs, () => {
      request.destroy(new Error('snapshot transfer timed out'));
    });
    try {
      return await work;
    } finally {
      timer.cancel();
    }
  }
}

// An HTTP/2 stream: its windows, state and send queue.
import { randomInt } from 'node:crypto';
import { IdMap } from '../../../foundation/base/id-map.ts';
import type { StreamedMessage } from '../../../foundation/wire/encoded.ts';
import type { Charge } from '../memory/charge.ts';
import { SharedParts, isWorthSharing } from '../memory/shared-parts.ts';
import type { Connection } from './connection.ts';
import type { RequestHead } from './request-head.ts';

/** Receives a stream's events in wire order. */
export interface StreamSink {
  /** Part of the body, as a view into the socket's chunk. Returns true if the view is retained. */
  data(bytes: Uint8Array, start: number, end: number): boolean;
  /** A DATA frame ended or trailers arrived. Nothing follows `endStream`. */
  frameEnd(endStream: boolean): void;
  /** The stream was reset or the connection closed. Nothing more can be sent. */
  aborted(): void;
  /**
   * Called once after the chunk that opened the stream has been processed, if the stream is still
   * open.
   */
  opened(): void;
  /** Part of the queue has been sent. */
  flushed(): void;
  /** The receive window has changed, and may be too small for what the sink is waiting for. */
  reopen?(): void;
  /** The stream has closed, and its queue is empty. */
  closed?(): void;
}

/** A response in pooled memory. It stays charged in full until the socket has written all of it. */
interface LentMemory {
  readonly bytes: number;
  readonly giveBack: () => void;
}

/** Clients choose stream IDs, so the hash must be unpredictable. */
const SECRET_FACTOR = 2 * randomInt(2 ** 30) + 1;

export const newStreamMap = (): IdMap<number, Stream> => new IdMap(SECRET_FACTOR);

export class Stream {
  readonly id: number;
  readonly connection: Connection;
  readonly head: RequestHead;
  sink: StreamSink | undefined = undefined;
  /** Reference count: the connection until the stream closes, and the handler until it settles. */
  users = 2;
  /** The stream and its headers. */
  readonly charge: Charge;
  /** Bytes the client may still send, and bytes received but not yet consumed. */
  receiveWindow: number;
  unconsumedBytes = 0;
  /** Checked against content-length. */
  bodyBytes = 0;
  sendWindow: number;
  /** The client has ended its side. */
  remoteClosed = false;
  /** The server has ended its side, or the stream was reset. */
  localClosed = false;
  /** The send queue, and the offset already sent of its first part. */
  readonly queue: Uint8Array[] = [];
  firstOffset = 0;
  queuedBytes = 0;
  shared: SharedParts | undefined = undefined;
  /** Set if the queued response is in pooled memory. */
  lent: LentMemory | undefined = undefined;
  /** The queued messages that are in pooled memory, oldest first. */
  pooled: StreamedMessage[] | undefined = undefined;
  /**
   * Sent after the queue to end the stream: the trailers, or an empty array for END_STREAM on the
   * last DATA frame.
   */
  ending: Uint8Array | undefined = undefined;
  /** The stream is in the sender's list of sendable streams. */
  listed = false;

  constructor(
    connection: Connection,
    id: number,
    head: RequestHead,
    charge: Charge,
    receiveWindow: number,
    sendWindow: number,
  ) {
    this.connection = connection;
    this.id = id;
    this.head = head;
    this.charge = charge;
    this.receiveWindow = receiveWindow;
    this.sendWindow = sendWindow;
  }

  /** Marks parts of the queue as ones that other streams may send too. */
  share(parts: readonly Uint8Array[]): void {
    for (const part of parts)
      if (isWorthSharing(part))
        (this.shared ??= new SharedParts(this.connection.hold.budget.ledger)).add(part);
  }
}

// A grpc-js channel that can be replaced without interrupting its calls.
import type {
  ClientDuplexStream,
  ClientUnaryCall,
  Client as GrpcClient,
  StatusObject,
} from '@grpc/grpc-js';
import { OUT_OF_STREAM_IDS } from './retry.ts';

export interface ChannelEvents {
  /** The connection has used all 2^30 stream IDs, so no further call can start on it. */
  onExhausted(): void;
  onClosed(): void;
}

/**
 * An exhausted channel stays open until its last call ends. Closing it earlier would fail calls in
 * flight at the next keepalive ping. Moving a watch could fail too, because an idle watch resumes
 * from a revision that may have been compacted.
 */
export class Channel {
  readonly grpc: GrpcClient;
  readonly #events: ChannelEvents;
  #openCalls = 0;
  #isExhausted = false;

  constructor(grpc: GrpcClient, events: ChannelEvents) {
    this.grpc = grpc;
    this.#events = events;
  }

  /** Every call must start here, so that it is counted. */
  start<Call extends Pick<ClientUnaryCall, 'on'>>(create: (grpc: GrpcClient) => Call): Call {
    const call = create(this.grpc);
    this.#openCalls++;
    call.on('status', this.#callEnded);
    return call;
  }

  close(): void {
    this.grpc.close();
    this.#events.onClosed();
  }

  readonly #callEnded = ({ details }: StatusObject): void => {
    this.#openCalls--;
    if (!this.#isExhausted && details.endsWith(OUT_OF_STREAM_IDS)) {
      this.#isExhausted = true;
      this.#events.onExhausted();
    }
    if (this.#isExhausted && this.#openCalls === 0) this.close();
  };
}

/**
 * Cancels a stream, and discards its queued writes. grpc-js passes a write on asynchronously, and
 * never frees its retry buffer entry if the call was canceled in between.
 */
export function abandonStream<Req, Res>(call: ClientDuplexStream<Req, Res>): void {
  call.on('error', () => undefined); // the cancellation itself is reported as an error
  call.destroy();
  setTimeout(() => call.cancel(), 0);
}

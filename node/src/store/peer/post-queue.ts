// Sends over connections that this member dials. Packets are posted in batches, in order. etcd's
// route takes only one raft message per request, so several of those run at once.
import { concatBytes, messageOf } from '../../foundation/base/index.ts';
import { Message, MessageType } from '../../foundation/wire/gen/raft.ts';
import { encode } from '../../foundation/wire/index.ts';
import { RAFT_ROUTES } from '../../foundation/wire/peer-routes.ts';
import type { Route } from '../../foundation/wire/route.ts';
import { encodeMessageFrame } from './codec/message.ts';
import { isDialError } from './connect.ts';
import { BATCH_BYTES, QUEUE_LENGTH } from './limits.ts';
import { MessageQueue } from './message-queue.ts';
import type { PeerAddress } from './peer-address.ts';
import { isPacket } from './routing/packets.ts';
import { callRoute } from './route-client.ts';

const MAX_SINGLE_POSTS = 4;
const MAX_WAITING_SINGLES = 64;

interface PostEvents {
  /** @param isUnsent the messages certainly did not leave this process */
  lost(messages: readonly Message[], isUnsent: boolean): void;
  /** The outcome of posting a raft message. */
  finished(error: string | undefined): void;
}

export class PostQueue {
  private readonly peer: PeerAddress;
  private readonly events: PostEvents;
  private readonly closing = new AbortController();
  private readonly singles = new MessageQueue(MAX_WAITING_SINGLES);
  private readonly packets = new MessageQueue(QUEUE_LENGTH);
  private singlePosts = 0;
  private isPostingPackets = false;

  constructor(peer: PeerAddress, events: PostEvents) {
    this.peer = peer;
    this.events = events;
  }

  /** Returns false if the queue is full. */
  offer(message: Message): boolean {
    return (isPacket(message) ? this.packets : this.singles).offer(message);
  }

  /** Posts one packet at once. Only its receiver learns whether it has arrived. */
  probe(packet: Message, url: string): void {
    const { context, id } = this.peer;
    callRoute(context.requester, RAFT_ROUTES.packets, [url], {
      body: encodeMessageFrame(packet),
      headers: context.headersFor(id),
      timeoutMs: context.dialTimeoutMs,
      signal: this.closing.signal,
    }).catch(() => {});
  }

  flush(): void {
    if (this.packets.messages.length > 0 && !this.isPostingPackets) void this.postPackets();
    if (this.singles.messages.length === 0) return;
    for (const message of this.singles.take(MAX_SINGLE_POSTS - this.singlePosts))
      void this.postSingle(message);
  }

  close(): void {
    this.packets.drop();
    this.events.lost(this.singles.take(), true);
    this.closing.abort();
  }

  private async postPackets(): Promise<void> {
    const frames: Uint8Array[] = [];
    let size = 0;
    for (const packet of this.packets.messages) {
      const frame = encodeMessageFrame(packet);
      frames.push(frame);
      size += frame.length;
      if (size >= BATCH_BYTES) break;
    }
    this.packets.drop(frames.length);
    this.isPostingPackets = true;
    // If the request fails, the queued packets are outdated. Their senders resend them if
    // necessary.
    await this.post(RAFT_ROUTES.packets, concatBytes(frames), false).catch(() =>
      this.packets.drop(),
    );
    this.isPostingPackets = false;
    this.flush();
  }

  private async postSingle(message: Message): Promise<void> {
    this.singlePosts++;
    let failure: string | undefined;
    try {
      // On a new connection, a failure to connect proves that a proposal was not sent.
      await this.post(
        RAFT_ROUTES.message,
        encode(Message, message),
        message.type === MessageType.MsgProp,
      );
    } catch (error) {
      failure = messageOf(error);
      this.events.lost([message], isDialError(error));
    }
    this.singlePosts--;
    if (!this.closing.signal.aborted) this.events.finished(failure);
    this.flush();
  }

  private async post(route: Route, body: Uint8Array, isOnce: boolean): Promise<void> {
    const { context, id } = this.peer;
    await this.peer.deliver((url) =>
      callRoute(context.requester, route, [url], {
        body,
        headers: context.headersFor(id),
        timeoutMs: context.linkTimeoutMs,
        signal: this.closing.signal,
        isOnce,
        // A packet can contain a proposal, which would be applied twice.
        mayRetry: route === RAFT_ROUTES.message,
      }),
    );
    context.metrics.sentBytes?.(id, body.length);
  }
}

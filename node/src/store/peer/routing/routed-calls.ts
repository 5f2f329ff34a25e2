// Requests and responses as packets, which take the same paths as raft messages. They also cost
// less than HTTP, and the router's tick replaces a timer for each.
import {
  bytesFromLatin1,
  latin1FromBytes,
  messageOf,
  utf8FromText,
  type MemberId,
} from '../../../foundation/base/index.ts';
import { EMPTY_BYTES } from '../../../foundation/base/text.ts';
import { Entry, Message } from '../../../foundation/wire/gen/raft.ts';
import type { RoutedMember, RoutedRequest, RoutedResponse } from './deps.ts';
import { PacketType } from './packets.ts';

/** The interval between resends starts at the minimum, and doubles up to the maximum. */
const MIN_RESEND_HEARTBEATS = 3;
const MAX_RESEND_HEARTBEATS = 50;

export interface CallOptions {
  /** On the monotonic clock. It may be extended while the call is pending. */
  readonly deadlineMs: number;
  /** The request is not idempotent, so it is not repeated if no response arrives. */
  readonly isOnce?: boolean | undefined;
}

interface PendingCall {
  readonly packet: Message;
  readonly options: CallOptions;
  readonly resolve: (response: RoutedResponse) => void;
  readonly reject: (error: Error) => void;
  beats: number;
  resendBeats: number;
}

interface CallHooks {
  send(packet: Message): void;
  delayTicksTo(id: MemberId): number;
  serve(request: RoutedRequest, from: MemberId): Promise<RoutedResponse>;
}

export class RoutedCalls {
  private readonly member: RoutedMember;
  private readonly hooks: CallHooks;
  private readonly pending = new Map<number, PendingCall>();
  private readonly serving = new Set<string>();
  private lastId: number;
  private stopped = false;

  constructor(member: RoutedMember, hooks: CallHooks) {
    this.member = member;
    this.hooks = hooks;
    // A late response to an earlier process must not match a call of this one.
    const { random } = member.world;
    this.lastId = (random.uint32() >>> 12) * 2 ** 32 + random.uint32();
  }

  /**
   * Resolves for any status.
   * @throws Error if no response arrives in time
   */
  call(to: MemberId, { path, body }: RoutedRequest, options: CallOptions): Promise<RoutedResponse> {
    if (this.stopped) return Promise.reject(new Error('stopped'));
    const packet = this.packet(PacketType.Request, to, ++this.lastId, body);
    packet.context = bytesFromLatin1(path);
    return new Promise((resolve, reject) => {
      const resendBeats = MIN_RESEND_HEARTBEATS;
      this.pending.set(packet.index, { packet, options, resolve, reject, beats: 0, resendBeats });
      this.hooks.send(packet);
    });
  }

  receive(packet: Message, from: MemberId): void {
    const body = packet.entries[0]?.data ?? EMPTY_BYTES;
    if (packet.type === PacketType.Request) return void this.serve(packet, body, from);
    const call = this.pending.get(packet.index);
    if (packet.type !== PacketType.Response || call?.packet.to !== from) return;
    this.pending.delete(packet.index);
    call.resolve({ status: packet.commit, body });
  }

  resendTo(id: MemberId): void {
    for (const call of this.pending.values()) if (call.packet.to === id) this.resend(call);
  }

  beat(): void {
    for (const [id, call] of this.pending) {
      if (this.member.world.clock.monotonicMs() >= call.options.deadlineMs) {
        this.pending.delete(id);
        call.reject(new Error('request timed out'));
      } else if (++call.beats >= call.resendBeats + this.hooks.delayTicksTo(call.packet.to)) {
        call.resendBeats = Math.min(2 * call.resendBeats, MAX_RESEND_HEARTBEATS);
        this.resend(call);
      }
    }
  }

  stop(): void {
    this.stopped = true;
    for (const call of this.pending.values()) call.reject(new Error('stopped'));
    this.pending.clear();
  }

  private resend(call: PendingCall): void {
    call.beats = 0;
    if (call.options.isOnce !== true) this.hooks.send(call.packet);
  }

  private async serve({ index, context }: Message, body: Uint8Array, from: MemberId) {
    const key = `${from} ${index}`;
    if (this.serving.has(key)) return;
    this.serving.add(key);
    let response: RoutedResponse;
    try {
      response = await this.hooks.serve({ path: latin1FromBytes(context), body }, from);
    } catch (error) {
      response = { status: 500, body: utf8FromText(messageOf(error)) };
    }
    this.serving.delete(key);
    const packet = this.packet(PacketType.Response, from, index, response.body);
    packet.commit = response.status;
    if (!this.stopped) this.hooks.send(packet);
  }

  private packet(type: number, to: MemberId, index: number, data: Uint8Array): Message {
    const entries = [Entry.create({ data })];
    return Message.create({ type, from: this.member.localId, to, index, entries });
  }
}

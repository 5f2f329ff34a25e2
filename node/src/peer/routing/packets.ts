// The packets that routers exchange. They are raft messages with types that raft does not use, so
// they need no codec of their own. See docs/design/peer-protocol.md#packets.
import type { MemberId } from '../../base/index.ts';
import { Message } from '../../wire/gen/raft.ts';

export const PacketType = { Envelope: 64, Report: 65, Request: 66, Response: 67 } as const;

export const isPacket = (message: Message): boolean => message.type >= PacketType.Envelope;

/** `stream` is a connection that the receiver dialed, and `post` one that the sender dialed. */
export type Lane = 'stream' | 'post';

/** How a member receives from one of its peers. */
export interface Reception {
  readonly from: MemberId;
  /** Zero if nothing arrives. Paths with the lowest sum are preferred. */
  readonly cost: number;
  readonly lane: Lane;
  /** The peer is running, but its stream has failed for long enough to tell the operator. */
  readonly isBroken: boolean;
}

export const Condition = {
  /** It has no leader or misses a stream, so all links must be checked at every heartbeat. */
  Searching: 1,
  DiskStalled: 2,
  /** It has not applied the member list yet, and has no streams until then. */
  Joining: 4,
} as const;

export interface Timing {
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
}

/** What a member tells all others about itself. */
export interface LinkReport {
  /** Random for each process. Sequence numbers are comparable only within one. */
  readonly process: number;
  readonly sequence: number;
  /** A set of `Condition` bits. */
  readonly conditions: number;
  /** Its flags, which set how often it sends. They differ while a change is rolled out. */
  readonly timing: Timing;
  readonly receptions: readonly Reception[];
}

/** @param route the author, then the members that have forwarded the report */
export function reportPacket(report: LinkReport, route: readonly MemberId[]): Message {
  return Message.create({
    type: PacketType.Report,
    context: bytesFromRoute(route),
    term: report.process,
    index: report.sequence,
    commit: report.conditions,
    logTerm: report.timing.heartbeatIntervalMs,
    rejectHint: report.timing.electionTimeoutMs,
    responses: report.receptions.map(({ from, cost, lane, isBroken }) =>
      Message.create({ from, index: cost, commit: Number(lane === 'post'), reject: isBroken }),
    ),
  });
}

export function reportIn(packet: Message): LinkReport {
  return {
    process: packet.term,
    sequence: packet.index,
    conditions: packet.commit,
    timing: { heartbeatIntervalMs: packet.logTerm, electionTimeoutMs: packet.rejectHint },
    receptions: packet.responses.map(({ from, index, commit, reject }) => ({
      from,
      cost: index,
      lane: commit === 0 ? 'stream' : 'post',
      isBroken: reject,
    })),
  };
}

/** Equal for reports that differ only in their sequence number. */
export function contentOf({ process, conditions, receptions }: LinkReport): string {
  const links = receptions.map(({ from, cost, isBroken }) => `${from} ${cost} ${isBroken}`);
  return `${process} ${conditions} ${links.join()}`;
}

/** @param route every member on the path, including both ends */
export function envelope(message: Message, route: readonly MemberId[]): Message {
  const context = bytesFromRoute(route);
  return Message.create({ type: PacketType.Envelope, context, responses: [message] });
}

const ID_BYTES = 8;

function bytesFromRoute(route: readonly MemberId[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(route.length * ID_BYTES));
  for (const [i, id] of route.entries()) view.setBigUint64(i * ID_BYTES, id);
  return new Uint8Array(view.buffer);
}

/** Empty if the route is malformed or names a member twice, so that no packet can loop. */
export function routeIn({ context }: Message): MemberId[] {
  if (context.length % ID_BYTES !== 0) return [];
  const view = new DataView(context.buffer, context.byteOffset, context.length);
  const length = context.length / ID_BYTES;
  const route = Array.from({ length }, (_, i) => view.getBigUint64(i * ID_BYTES));
  return new Set(route).size === length ? route : [];
}

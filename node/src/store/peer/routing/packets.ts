// The packets that routers exchange. They are raft messages with types that raft does not use, so
// they need no codec of their own. See docs/design/peer-protocol.md#packets.
import type { MemberId } from '../../../foundation/base/index.ts';
import { Entry, Message } from '../../../foundation/wire/gen/raft.ts';

export const PacketType = {
  Envelope: 64,
  Report: 65,
  Request: 66,
  Response: 67,
  Notice: 68,
  Probe: 69,
  Ping: 70,
  Pong: 71,
  Position: 72,
} as const;

export const isPacket = (message: Message): boolean => message.type >= PacketType.Envelope;

/**
 * `stream` is a connection that the receiver dialed, and `post` one that the sender dialed. `probe`
 * is a post that nothing else waits for, because it may never arrive.
 */
export type Lane = 'stream' | 'post' | 'probe';

/** Added for a link that drops large packets. It exceeds the cost of any path without one. */
export const SMALL_ONLY_COST = 1_000;

export const isSmallOnly = (link: { readonly cost: number } | undefined): boolean =>
  link !== undefined && link.cost >= SMALL_ONLY_COST;

/** How a member receives from one of its peers. */
export interface Reception {
  readonly from: MemberId;
  /** Zero if nothing arrives. Paths with the lowest sum are preferred. */
  readonly cost: number;
  readonly lane: Lane;
  /**
   * The peer is running, but the link has failed for long enough to be reported to the operator.
   */
  readonly isBroken: boolean;
}

export const Condition = {
  /**
   * The member has no leader or a failed stream, so all links must be checked at every heartbeat.
   */
  Searching: 1,
  DiskStalled: 2,
  /** The member has not applied the member list yet, and has no streams until then. */
  Joining: 4,
  /** The member is preferred as the leader. */
  Preferred: 8,
  /** The member has found damage in its database. */
  Damaged: 16,
} as const;

export interface Timing {
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
}

/** What a member reports to all others about itself. */
export interface LinkReport {
  /** Random for each process. Sequence numbers are comparable only within one. */
  readonly process: number;
  readonly sequence: number;
  /** A set of `Condition` bits. */
  readonly conditions: number;
  /** The member's intervals. They differ between members while a flag change is rolled out. */
  readonly timing: Timing;
  readonly receptions: readonly Reception[];
  /** The members that it sees not advancing. */
  readonly stalled: readonly MemberId[];
}

/** @param route the author, then the members that have forwarded the report */
export function reportPacket(report: LinkReport, route: readonly MemberId[]): Message {
  return Message.create({
    type: PacketType.Report,
    context: bytesFromIds(route),
    term: report.process,
    index: report.sequence,
    commit: report.conditions,
    logTerm: report.timing.heartbeatIntervalMs,
    rejectHint: report.timing.electionTimeoutMs,
    entries:
      report.stalled.length > 0 ? [Entry.create({ data: bytesFromIds(report.stalled) })] : [],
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
    stalled: packet.entries.flatMap(({ data }) => idsIn(data)),
  };
}

/** Equal for reports that differ only in their sequence number. */
export function contentOf({ process, conditions, receptions, stalled }: LinkReport): string {
  const links = receptions.map(({ from, cost, isBroken }) => `${from} ${cost} ${isBroken}`);
  return `${process} ${conditions} ${links.join()} ${stalled.join()}`;
}

/** Announces how far the sender's disk has come. */
export function positionPacket(
  from: MemberId,
  to: MemberId,
  { term, index }: Pick<Message, 'term' | 'index'>,
): Message {
  return Message.create({ type: PacketType.Position, from, to, term, index });
}

/** @param route every member on the path, including both ends */
export function envelope(message: Message, route: readonly MemberId[]): Message {
  const context = bytesFromIds(route);
  return Message.create({ type: PacketType.Envelope, context, responses: [message] });
}

const ID_BYTES = 8;

function bytesFromIds(ids: readonly MemberId[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(ids.length * ID_BYTES));
  for (const [i, id] of ids.entries()) view.setBigUint64(i * ID_BYTES, id);
  return new Uint8Array(view.buffer);
}

/** Empty if the route is malformed or names a member twice, so that no packet can loop. */
export function routeIn({ context }: Message): MemberId[] {
  const route = idsIn(context);
  return new Set(route).size === route.length ? route : [];
}

function idsIn(bytes: Uint8Array): MemberId[] {
  if (bytes.length % ID_BYTES !== 0) return [];
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return Array.from({ length: bytes.length / ID_BYTES }, (_, i) => view.getBigUint64(i * ID_BYTES));
}

// The transport that a member uses. It sends directly while that works, and otherwise by the
// cheapest path in the link map. It is deterministic, so the simulation runs it unchanged.
import { atNextPeriod, type MemberId, type Timer } from '../../../foundation/base/index.ts';
import { MessageType, type Message } from '../../../foundation/wire/gen/raft.ts';
import type { OutgoingSnapshot } from '../options.ts';
import type { Congestion } from './congestion.ts';
import type { DirectTransport, RoutedMember, RouterDeps } from './deps.ts';
import { LinkMap, type BrokenLink } from './link-map.ts';
import { Neighbor } from './neighbor.ts';
import { Condition, envelope, isPacket, PacketType, routeIn, type Lane } from './packets.ts';
import { RoutedCalls } from './routed-calls.ts';
import { RoutedSnapshots } from './routed-snapshots.ts';

/** Sending this much in one heartbeat interval can fill a slow link. */
const BUSY_BYTES = 8 * 1024;

export class Router {
  readonly calls: RoutedCalls;
  /** Called after each heartbeat interval. */
  readonly onBeat = new Set<() => void>();
  /** The number of messages that this member has forwarded for others. */
  relayedMessages = 0;
  private readonly member: RoutedMember;
  private readonly direct: DirectTransport;
  private readonly map: LinkMap;
  private readonly snapshots: RoutedSnapshots;
  private timer: Timer | undefined;
  private stopped = false;
  /** The bytes of entries that were sent in this heartbeat interval. */
  private sentBytes = 0;
  private runningSnapshots = 0;
  /** How late a tick of this interval was. */
  private lateMs = 0;

  constructor(deps: RouterDeps) {
    this.member = deps.member;
    this.direct = deps.direct;
    this.map = new LinkMap(deps, (id) => this.pathChanged(id));
    this.calls = new RoutedCalls(deps.member, {
      send: (packet) => this.send([packet]),
      delayTicksTo: (id) => this.linkTo(id)?.delayTicks ?? 0,
      serve: (request, from) => this.snapshots.serve(request, from) ?? deps.serve(request),
    });
    this.snapshots = new RoutedSnapshots(deps, this.calls);
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
    this.calls.stop();
  }

  /** Messages must not be modified afterwards. */
  send(messages: readonly Message[]): void {
    for (const message of messages) {
      const to = this.map.neighbors.get(message.to);
      for (const { data } of message.entries) this.sentBytes += data.length;
      if (to?.detour !== undefined) {
        this.forward(envelope(message, to.detour), to.detour[1]);
        continue;
      }
      if (to !== undefined && message.type !== MessageType.MsgApp) to.wasSentTo = true;
      this.direct.transmit(message, 'stream');
    }
  }

  /** Takes the messages of one read from the connection with `from`. */
  receive(messages: readonly Message[], from: MemberId, lane: Lane): void {
    const sender = this.map.neighbors.get(from) ?? this.introduced(from);
    const pulse = lane === 'stream' ? sender?.stream : sender?.post;
    // Appends and probes have their own connections, which prove nothing about the others.
    const type = messages[0]?.type ?? MessageType.MsgApp;
    const isApart = type === MessageType.MsgApp || (lane !== 'stream' && type >= PacketType.Notice);
    if (!isApart && pulse?.arrived() === true) this.map.update();
    if (messages.some(mayBeLarge)) sender?.congestion.onEndOfMessage();
    if (!messages.some(isPacket)) {
      if (sender !== undefined) sender.arrivesByDetour = false;
      return this.member.receive(messages);
    }
    for (const message of messages) {
      if (!isPacket(message)) this.member.receive([message]);
      else if (sender !== undefined && !this.stopped) this.receivePacket(message, sender);
    }
  }

  /** A read from a stream has ended within a message. Heartbeats may be queued after it. */
  receivePart(from: MemberId): void {
    const sender = this.map.neighbors.get(from);
    // A single part may have fit in a small packet.
    if (sender?.congestion.isArriving === true) sender.size.confirm();
    sender?.congestion.onPartOfMessage();
    if (sender?.stream.arrived() === true) this.map.update();
  }

  sendSnapshot(snapshot: OutgoingSnapshot): Promise<boolean> {
    const to = this.map.neighbors.get(snapshot.message.to);
    const isRouted = to !== undefined && this.isBlocked(to);
    const sent = isRouted ? this.snapshots.send(snapshot) : this.direct.sendSnapshot(snapshot);
    this.runningSnapshots++;
    return sent.finally(() => this.runningSnapshots--);
  }

  linkTo(id: MemberId): Congestion | undefined {
    return this.map.neighbors.get(id)?.congestion;
  }

  /** Whether the peer's host accepts or refuses a connection, even if its process is paused. */
  hostResponds(id: MemberId): Promise<boolean> {
    return this.direct.hostResponds(id);
  }

  addRemote(id: MemberId, urls: readonly string[]): void {
    this.direct.addRemote(id, urls);
    if (id !== this.member.localId) this.neighborOf(id);
  }

  addPeer(id: MemberId, urls: readonly string[]): void {
    this.direct.addPeer(id, urls);
    this.neighborOf(id).isMember = true;
  }

  updatePeer(id: MemberId, urls: readonly string[]): void {
    this.direct.updatePeer(id, urls);
  }

  removePeer(id: MemberId): void {
    this.direct.removePeer(id);
    if (this.map.neighbors.delete(id)) this.map.update();
  }

  peerDown(id: MemberId): void {
    this.map.neighbors.get(id)?.lose();
    this.map.update();
    this.member.peerDown(id);
  }

  /** When the peer became reachable by any path, on the monotonic clock; 0 if it is not. */
  activeSince(id: MemberId): number {
    return this.direct.activeSince(id) || (this.map.neighbors.get(id)?.reachableSinceMs ?? 0);
  }

  /** Unlike `activeSince`, this turns false within three heartbeats if the peer has a router. */
  canSend(id: MemberId): boolean {
    const to = this.map.neighbors.get(id);
    return to?.report === undefined ? this.direct.canSend(id) : to.reachableSinceMs !== 0;
  }

  /** False for etcd, and until the peer has reported. */
  hasRouter(id: MemberId): boolean {
    return this.map.neighbors.get(id)?.report !== undefined;
  }

  /** Whether `calls` can reach the peer. */
  canCall(id: MemberId): boolean {
    return (this.map.neighbors.get(id)?.reachableSinceMs ?? 0) !== 0;
  }

  /** Whether `calls` can reach the peer, but an HTTP request probably cannot. */
  mustCall(id: MemberId): boolean {
    return this.canCall(id) && this.map.neighbors.get(id)?.isDialable === false;
  }

  /** In the whole cluster, as far as this member knows. */
  brokenLinks(): BrokenLink[] {
    return this.map.brokenLinks();
  }

  /** Whether the member itself or the leader reports that the member is not advancing. */
  isReportedStalled(id: MemberId): boolean {
    const { neighbors } = this.map;
    const says = (one: Neighbor | undefined): boolean =>
      one?.isAlive === true && one.report?.stalled.includes(id) === true;
    const own = neighbors.get(id);
    return own?.has(Condition.DiskStalled) || says(own) || says(neighbors.get(this.member.leader));
  }

  /** Whether the peer is running, and reports that it is preferred as the leader. */
  isPreferred(id: MemberId): boolean {
    return this.map.neighbors.get(id)?.has(Condition.Preferred) === true;
  }

  isReportedDamaged(id: MemberId): boolean {
    return this.map.neighbors.get(id)?.has(Condition.Damaged) === true;
  }

  /** Whether there are paths to the peer, but all of them drop large packets. */
  dropsLargePacketsTo(id: MemberId): boolean {
    return this.map.neighbors.get(id)?.hasOnlySmallPath === true;
  }

  private neighborOf(id: MemberId): Neighbor {
    const neighbor = this.map.neighbors.get(id) ?? new Neighbor(id, this.member.config);
    this.map.neighbors.set(id, neighbor);
    if (this.timer === undefined) this.schedule(false);
    return neighbor;
  }

  /**
   * After a restart with an older member list, a peer may be unknown here but remember this member's
   * link reports. Without new ones, the peer would conclude that the link is broken.
   */
  private introduced(id: MemberId): Neighbor | undefined {
    return this.direct.hasChannel(id) ? this.neighborOf(id) : undefined;
  }

  private receivePacket(packet: Message, sender: Neighbor): void {
    const from = sender.id;
    if (packet.type === PacketType.Notice || packet.type === PacketType.Probe)
      return sender.size.receive(packet);
    if (packet.type === PacketType.Ping || packet.type === PacketType.Pong) {
      const pong = sender.congestion.receive(packet, this.member.world.clock.monotonicMs());
      return pong && this.map.sendTo(sender, pong, 'stream');
    }
    if (packet.type >= PacketType.Request) return this.deliver(packet, from);
    const { localId, membership } = this.member;
    const route = routeIn(packet);
    const author = this.map.neighbors.get(route[0] ?? localId);
    const position = route.indexOf(localId);
    if (author === undefined) return;
    if (packet.type === PacketType.Report) {
      if (position < 0 && route.at(-1) === from) this.map.receive(packet, author, route);
      return;
    }
    if (route[position - 1] !== from) return;
    if (position < route.length - 1) {
      this.relayedMessages++;
      return this.forward(packet, route[position + 1]);
    }
    const [message] = packet.responses;
    if (message?.to !== localId || membership.isRemoved(message.from)) return;
    // The sender has switched to a detour, so its responses on the direct link may have been lost.
    if (!author.arrivesByDetour) this.pathChanged(author.id);
    author.arrivesByDetour = true;
    if (isPacket(message)) this.deliver(message, author.id);
    else if (message.type !== MessageType.MsgSnap) this.member.receive([message]);
  }

  /** Takes a packet that has reached its destination, directly or through relays. */
  private deliver(packet: Message, author: MemberId): void {
    const { type, term, index } = packet;
    if (type === PacketType.Position) this.member.positions.receive(author, { term, index });
    else this.calls.receive(packet, author);
  }

  private forward(packet: Message, to: MemberId | undefined): void {
    const next = to === undefined ? undefined : this.map.neighbors.get(to);
    if (next === undefined) return;
    const addressed = { ...packet, from: this.member.localId, to: next.id };
    this.direct.transmit(addressed, next.outbound?.lane ?? 'stream');
  }

  private pathChanged(id: MemberId): void {
    this.member.world.clock.soon(() => {
      if (this.stopped) return;
      this.member.reportUnreachable(id);
      this.calls.resendTo(id);
    });
  }

  /**
   * Requires an election timeout without a direct connection, because a direct transfer is much
   * faster than a routed one.
   */
  private isBlocked({ id, undialableMs }: Neighbor): boolean {
    return undialableMs >= this.member.config.electionTimeoutMs && this.canCall(id);
  }

  /**
   * Ticks at the same time as raft, so that an idle process does not wake more often. If a stream
   * has missed a heartbeat, it also ticks halfway through the interval.
   */
  private schedule(isHalfway: boolean): void {
    if (this.stopped) return;
    const { clock } = this.member.world;
    const { heartbeatIntervalMs, electionTimeoutMs } = this.member.config;
    const toHalfway = !isHalfway && this.map.isSuspicious;
    const stepMs = isHalfway || toHalfway ? heartbeatIntervalMs / 2 : heartbeatIntervalMs;
    const startMs = clock.monotonicMs();
    const tick = (): void => {
      const elapsedMs = clock.monotonicMs() - startMs;
      // After a late tick, the next scheduled tick can follow almost immediately.
      const countedMs = elapsedMs < 0.75 * stepMs ? elapsedMs : stepMs;
      // The next delay may well be longer than this one.
      this.lateMs = Math.max(this.lateMs, Math.min(2 * (elapsedMs - stepMs), electionTimeoutMs));
      this.map.advance(countedMs, elapsedMs > stepMs + heartbeatIntervalMs / 2);
      if (!toHalfway) this.beat();
      this.schedule(toHalfway);
    };
    this.timer = toHalfway
      ? clock.after(stepMs, tick)
      : atNextPeriod(clock, heartbeatIntervalMs, tick);
  }

  private beat(): void {
    this.map.beat();
    this.calls.beat();
    this.measureLinks();
    for (const one of this.map.neighbors.values())
      if (this.isBlocked(one)) this.direct.cancelStalledSnapshots?.(one.id);
    for (const listener of this.onBeat) listener();
  }

  /** All links of a member can share one queue, so load on any of them puts all in doubt. */
  private measureLinks(): void {
    const { config, world } = this.member;
    let isBusy = this.sentBytes >= BUSY_BYTES || this.runningSnapshots > 0;
    for (const { congestion } of this.map.neighbors.values()) isBusy ||= congestion.isArriving;
    for (const one of this.map.neighbors.values()) {
      const isInDoubt = isBusy || one.hasMissedHeartbeat || Boolean(one.size.missingMs);
      const ping = one.congestion.beat(config, world.clock.monotonicMs(), this.lateMs, isInDoubt);
      if (ping !== undefined) this.map.sendTo(one, ping, 'stream');
    }
    this.sentBytes = 0;
    this.lateMs = 0;
  }
}

const mayBeLarge = ({ type, entries }: Message): boolean =>
  entries.length > 0 && (type === MessageType.MsgApp || type === MessageType.MsgProp);

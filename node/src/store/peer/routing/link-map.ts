// Keeps a map of the working links in the whole cluster. Each member reports which peers it
// receives from: normally once per election timeout, and at every heartbeat while any member is
// searching (it has no leader, or a stream has failed). See docs/design/peer-protocol.md#routing.
import { formatId, NO_MEMBER, type MemberId } from '../../../foundation/base/index.ts';
import type { Message } from '../../../foundation/wire/gen/raft.ts';
import type { DirectTransport, RoutedMember, RouterDeps } from './deps.ts';
import { STREAM_COST, type Neighbor } from './neighbor.ts';
import {
  Condition,
  contentOf,
  isSmallOnly,
  reportIn,
  reportPacket,
  type Lane,
  type LinkReport,
} from './packets.ts';
import { cheapestPaths } from './paths.ts';

/** Reports stay frequent for this long after a search, until every peer knows that it has ended. */
const LINGER_HEARTBEATS = 5;

/**
 * Both members are running, but `to` receives nothing, or only small packets, on the stream that it
 * dials to `from`.
 */
export interface BrokenLink {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly dropsLargePackets: boolean;
}

export class LinkMap {
  readonly neighbors = new Map<MemberId, Neighbor>();
  private readonly member: RoutedMember;
  private readonly direct: DirectTransport;
  private readonly onPathChanged: (id: MemberId) => void;
  private own: LinkReport;
  private sinceReportMs = 0;
  private lingerMs = 0;
  private isOutdated = false;
  private wasPaused = false;

  constructor({ member, direct }: RouterDeps, onPathChanged: (id: MemberId) => void) {
    this.member = member;
    this.direct = direct;
    this.onPathChanged = onPathChanged;
    const process = member.world.random.uint32();
    this.own = {
      process,
      sequence: 0,
      conditions: 0,
      timing: member.config,
      receptions: [],
      stalled: [],
    };
  }

  /** Whether a stream has missed a heartbeat, so that it should be checked again soon. */
  get isSuspicious(): boolean {
    for (const one of this.neighbors.values()) if (one.hasMissedHeartbeat) return true;
    return false;
  }

  brokenLinks(): BrokenLink[] {
    const reports = new Map<MemberId, LinkReport | undefined>([[this.member.localId, this.own]]);
    for (const one of this.neighbors.values()) if (one.isAlive) reports.set(one.id, one.report);
    return [...reports].flatMap(([to, report]) =>
      (report?.receptions ?? [])
        .filter(({ from, isBroken }) => isBroken && reports.has(from))
        .map((link) => ({ from: link.from, to, dropsLargePackets: isSmallOnly(link) })),
    );
  }

  /** @param wasPaused this process has just been too busy or paused to send anything */
  advance(stepMs: number, wasPaused: boolean): void {
    const { config, membership } = this.member;
    let isSearching = (this.own.conditions & Condition.Searching) !== 0;
    for (const one of this.neighbors.values()) isSearching ||= one.has(Condition.Searching);
    this.lingerMs = isSearching
      ? LINGER_HEARTBEATS * config.heartbeatIntervalMs
      : this.lingerMs - stepMs;
    for (const one of this.neighbors.values()) {
      if (!one.isMember && membership.isRemoved(one.id)) this.neighbors.delete(one.id);
      if (one.report !== undefined && this.direct.lacksRouter(one.id)) {
        one.report = undefined;
        this.isOutdated = true;
      }
      one.advance(stepMs, isSearching || this.carriesHeartbeats(one));
    }
    this.wasPaused = false;
    const hasNews =
      this.conditions() !== this.own.conditions ||
      this.stalled().length > 0 ||
      this.own.stalled.length > 0;
    if (isSearching || this.isOutdated || hasNews) this.update();
    // The peers' reports that this process was unreachable are still waiting to be read. They
    // describe the pause and not a link, so they must not change any path.
    this.wasPaused = wasPaused;
  }

  /** Sends the reports that are due. Call once per heartbeat interval. */
  beat(): void {
    const { heartbeatIntervalMs, electionTimeoutMs } = this.member.config;
    this.sinceReportMs += heartbeatIntervalMs;
    const isDue = this.sinceReportMs >= electionTimeoutMs;
    if (isDue) this.sinceReportMs = 0;
    for (const one of this.neighbors.values()) {
      const isNeeded = this.carriesHeartbeats(one) ? !one.wasSentTo : isDue;
      one.wasSentTo = false;
      if (isNeeded && this.lingerMs <= 0) this.sendReport([one]);
      if (one.isAlive && one.isMember) this.probe(one);
    }
    if (this.lingerMs > 0) this.sendReport(this.neighbors.values());
  }

  /**
   * Call when a neighbor has changed. Chooses the paths again, and sends a report if there is news.
   */
  update(): void {
    const receptions = [...this.neighbors.values()]
      .filter(({ id }) => !this.direct.lacksRouter(id))
      .map(({ inbound }) => inbound);
    const before = this.own;
    this.own = { ...before, conditions: this.conditions(), receptions, stalled: this.stalled() };
    this.isOutdated = this.wasPaused;
    if (!this.wasPaused) this.choosePaths();
    if (contentOf(before) === contentOf(this.own)) return;
    this.lingerMs = LINGER_HEARTBEATS * this.member.config.heartbeatIntervalMs;
    this.logBrokenLinks(before);
    this.sendReport(this.neighbors.values());
  }

  /** @param route `author`, then the members that have forwarded the report */
  receive(packet: Message, author: Neighbor, route: readonly MemberId[]): void {
    const report = reportIn(packet);
    const known = author.report;
    if (known?.process === report.process && known.sequence >= report.sequence) return;
    author.accept(report);
    const isChanged = known === undefined || contentOf(known) !== contentOf(report);
    const isBack = route.length > 1 && author.relay.arrived();
    if (isChanged || isBack) this.update();
    for (const one of this.neighbors.values()) {
      const hasIt = one.isAlive && one.receptionOf(author.id)?.cost === STREAM_COST;
      if (route.includes(one.id) || (hasIt && !isChanged)) continue;
      const forwarded = reportPacket(report, [...route, this.member.localId]);
      this.sendTo(one, forwarded, one.outbound?.lane ?? 'stream');
    }
  }

  private carriesHeartbeats({ id }: Neighbor): boolean {
    const { leader, localId } = this.member;
    return leader === id || leader === localId;
  }

  private conditions(): number {
    let conditions = this.member.progress.diskStalledMs > 0 ? Condition.DiskStalled : 0;
    if (this.member.leader === NO_MEMBER) conditions |= Condition.Searching;
    if (this.member.preferredLeader.isAnnounced) conditions |= Condition.Preferred;
    if (this.member.progress.isDamaged(this.member.localId)) conditions |= Condition.Damaged;
    for (const one of this.neighbors.values()) {
      if (!one.isMember) conditions |= Condition.Joining;
      const isWell = one.isSteady && one.outbound?.cost === STREAM_COST;
      if (!isWell && !this.direct.lacksRouter(one.id)) conditions |= Condition.Searching;
    }
    return conditions;
  }

  private stalled(): MemberId[] {
    const { localId, progress } = this.member;
    const ids = progress.seesStalled(localId) ? [localId] : [];
    for (const id of this.neighbors.keys()) if (progress.seesStalled(id)) ids.push(id);
    return ids;
  }

  private probe(one: Neighbor): void {
    const isFaulty = one.outbound?.cost !== STREAM_COST;
    const isInDoubt = isFaulty || this.member.progress.isWaitingFor(one.id);
    const due = one.size.beat(this.member.config, isInDoubt);
    if (due === undefined) return;
    // Announce the probe on the stream only if dialing the peer works. Otherwise the peer would
    // conclude that the link drops large packets.
    if (one.stream.isUp) this.sendTo(one, due.notice, 'stream');
    // A large message may already block either stream, so also send the notice on its own
    // connection.
    if (isFaulty || !one.stream.isUp) this.sendTo(one, due.notice, 'probe');
    this.sendTo(one, due.probe, 'probe');
  }

  private sendReport(recipients: Iterable<Neighbor>): void {
    this.own = { ...this.own, sequence: this.own.sequence + 1 };
    const packet = reportPacket(this.own, [this.member.localId]);
    for (const one of recipients) {
      this.sendTo(one, packet, 'stream');
      // Reports also test the link, so they use both lanes if it may be faulty.
      if (!one.isAlive || one.outbound?.cost !== STREAM_COST) this.sendTo(one, packet, 'post');
    }
  }

  sendTo({ id }: Neighbor, packet: Message, lane: Lane): void {
    if (!this.direct.lacksRouter(id))
      this.direct.transmit({ ...packet, from: this.member.localId, to: id }, lane);
  }

  private choosePaths(): void {
    const { localId, leader, world } = this.member;
    const alive = [...this.neighbors.values()].filter((one) => one.isAlive);
    const receptions = new Map(alive.map(({ id, report }) => [id, report?.receptions ?? []]));
    const paths = cheapestPaths(localId, receptions);
    for (const one of this.neighbors.values()) {
      const route = paths.get(one.id)?.route;
      one.hasOnlySmallPath = isSmallOnly(paths.get(one.id));
      one.outbound = one.receptionOf(localId);
      const detour = route?.length === 2 && one.outbound?.lane === 'stream' ? undefined : route;
      // Proposals wait while the leader is unreachable.
      const isLeaderBack = one.id === leader && one.reachableSinceMs === 0;
      const isChanged = isLeaderBack || detour?.join() !== one.detour?.join();
      one.detour = detour;
      if (route === undefined) one.reachableSinceMs = 0;
      else {
        one.reachableSinceMs ||= world.clock.monotonicMs();
        if (isChanged) this.onPathChanged(one.id);
      }
    }
  }

  private logBrokenLinks(before: LinkReport): void {
    const { logger, localId } = this.member;
    for (const link of this.own.receptions) {
      const { from, isBroken } = link;
      if (isBroken === before.receptions.some((one) => one.from === from && one.isBroken)) continue;
      const fields = { from: formatId(from), to: formatId(localId) };
      if (!isBroken) logger.info('peer link has recovered', fields);
      else if (isSmallOnly(link))
        logger.warn('peer link drops large packets; using another path. Check the MTU', fields);
      else logger.warn('peer link is broken; using another path', fields);
    }
  }
}

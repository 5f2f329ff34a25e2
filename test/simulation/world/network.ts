// The simulated network. It delays, loses, duplicates and reorders messages, and each direction of
// a link can be cut. A machine's bandwidth can be limited.
import type { NetworkRates } from '../scenario.ts';
import type { SimRandom } from './random.ts';
import type { Scheduler } from './scheduler.ts';
import { Uplink, type Bandwidth } from './uplink.ts';

/** Linux's shortest retransmission timeout. It doubles with each attempt. */
const RETRANSMIT_MS = 200;

/** One direction between two machines. */
interface Link {
  cuts: number;
  extraDelayMs: number;
  /** When a cut or a delay last ended. */
  recoveredMs: number;
  /**
   * The arrival time of the last message. Later messages arrive after it unless they are reordered.
   */
  lastArrivalMs: number;
  /** Reliable messages waiting for the link to be restored, in send order. */
  held: { readonly order: number; readonly deliver: () => void }[];
  sent: number;
  retransmitsUntilMs: number;
  /** A datagram that waits for its retransmission, and those behind it. */
  readonly stalled: (() => void)[];
}

export class Network {
  messages = 0;
  private readonly links = new Map<string, Link>();
  private readonly uplinks = new Map<string, Uplink>();
  private readonly scheduler: Scheduler;
  private readonly random: SimRandom;
  private readonly rates: () => NetworkRates;

  constructor(scheduler: Scheduler, random: SimRandom, rates: () => NetworkRates) {
    this.scheduler = scheduler;
    this.random = random;
    this.rates = rates;
  }

  limit(host: string, bandwidth: Bandwidth): void {
    this.uplinks.set(host, new Uplink(this.scheduler, bandwidth));
  }

  /** Passes a message through the host's queue, if it has one. `onSegment` must then send it. */
  enqueue(
    host: string,
    connection: string,
    bytes: number,
    onSegment: (isLast: boolean) => void,
  ): void {
    const uplink = this.uplinks.get(host);
    if (uplink === undefined) onSegment(true);
    else uplink.send(connection, bytes, onSegment);
  }

  /** Sends a datagram, which may be lost, duplicated (unless `atMostOnce`) or reordered. */
  send(from: string, to: string, deliver: () => void, atMostOnce = false): void {
    this.messages++;
    const { lossOneIn, duplicateOneIn, reorderOneIn } = this.rates();
    const { random } = this;
    const link = this.link(from, to);
    const isLost = random.onceIn(lossOneIn);
    const isDoubled = random.onceIn(duplicateOneIn) && !atMostOnce;
    const overtakes = random.onceIn(reorderOneIn);
    const isKept = (): boolean => this.scheduler.nowMs < link.retransmitsUntilMs;
    if (isLost || (link.cuts > 0 && !isKept())) return;
    const arrive = (): void => {
      if (link.cuts === 0 && link.stalled.length === 0) deliver();
      else if (isKept() && link.stalled.push(deliver) === 1) this.retransmit(link, RETRANSMIT_MS);
    };
    this.scheduler.after(this.delayOf(link, !overtakes), arrive);
    if (isDoubled) this.scheduler.after(this.delayOf(link, false), arrive);
  }

  /**
   * Sends reliably and in order while both ends are alive. A cut link delays the message until it
   * is restored.
   */
  sendReliably(from: string, to: string, deliver: () => void): void {
    this.messages++;
    const link = this.link(from, to);
    this.convey(link, link.sent++, deliver);
  }

  /** Cuts are counted: a link that is cut twice must be restored twice. */
  cut(from: string, to: string): void {
    this.link(from, to).cuts++;
  }

  mend(from: string, to: string): void {
    const link = this.link(from, to);
    link.cuts = Math.max(0, link.cuts - 1);
    link.recoveredMs = this.scheduler.nowMs;
    if (link.cuts === 0) this.release(link);
  }

  mendAll(): void {
    for (const link of this.links.values()) {
      if (link.cuts > 0 || link.extraDelayMs > 0) link.recoveredMs = this.scheduler.nowMs;
      link.cuts = 0;
      link.extraDelayMs = 0;
      this.release(link);
    }
  }

  /**
   * Like TCP: for this long, a cut stalls the datagrams of a link instead of losing some of them.
   */
  retransmitFor(from: string, to: string, durationMs: number): void {
    this.link(from, to).retransmitsUntilMs = this.scheduler.nowMs + durationMs;
  }

  slow(from: string, to: string, byMs: number): void {
    const link = this.link(from, to);
    link.extraDelayMs = byMs;
    link.recoveredMs = this.scheduler.nowMs;
  }

  /** Whether the link has been neither cut nor slow since that time. */
  hasWorked(from: string, to: string, sinceMs: number): boolean {
    const { cuts, extraDelayMs, recoveredMs } = this.link(from, to);
    return cuts === 0 && extraDelayMs === 0 && recoveredMs <= sinceMs;
  }

  isCut(from: string, to: string): boolean {
    return this.link(from, to).cuts > 0;
  }

  private retransmit(link: Link, waitMs: number): void {
    const leftMs = link.retransmitsUntilMs - this.scheduler.nowMs;
    this.scheduler.after(Math.min(waitMs, leftMs), () => {
      if (link.cuts === 0) for (const deliver of link.stalled.splice(0)) deliver();
      else if (waitMs < leftMs) this.retransmit(link, 2 * waitMs);
      else link.stalled.length = 0;
    });
  }

  private release(link: Link): void {
    const held = link.held;
    link.held = [];
    held.sort((a, b) => a.order - b.order);
    for (const { order, deliver } of held) this.convey(link, order, deliver);
  }

  private convey(link: Link, order: number, deliver: () => void): void {
    if (link.cuts > 0) {
      link.held.push({ order, deliver });
      return;
    }
    this.scheduler.after(this.delayOf(link, true), () => {
      if (link.cuts > 0) link.held.push({ order, deliver });
      else deliver();
    });
  }

  private delayOf(link: Link, keepsOrder: boolean): number {
    const { latencyMs, jitterMs } = this.rates();
    const { nowMs } = this.scheduler;
    const delayMs = latencyMs + link.extraDelayMs + this.random.fraction() * jitterMs;
    if (!keepsOrder) return delayMs + this.random.fraction() * 10 * (latencyMs + jitterMs);
    link.lastArrivalMs = Math.max(link.lastArrivalMs, nowMs + delayMs);
    return link.lastArrivalMs - nowMs;
  }

  private link(from: string, to: string): Link {
    const name = `${from} ${to}`;
    let link = this.links.get(name);
    if (link === undefined) {
      link = {
        cuts: 0,
        extraDelayMs: 0,
        recoveredMs: 0,
        lastArrivalMs: 0,
        held: [],
        sent: 0,
        retransmitsUntilMs: 0,
        stalled: [],
      };
      this.links.set(name, link);
    }
    return link;
  }
}

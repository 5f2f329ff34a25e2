// Fair queuing of reads. While several clients are active, each event-loop iteration reads only a
// few frames from each, so a burst from one client cannot delay another's single request. Unread
// data stays in the connection's last chunk and in the kernel, where TCP applies backpressure.
//
// Each client name is one flow, covering all its addresses. If only one name is active, as when all
// applications share a certificate, each of its addresses is a flow instead.
import type { Clock } from '../../../foundation/base/world.ts';
import { ALL_FRAMES } from './frame-reader.ts';

/** The quantum per flow and round while some flows need less than this: two calls. */
const SMALL_QUANTUM = 4;
/**
 * The quantum while all flows are backlogged. Batching this many responses saves 20% of the CPU.
 */
const LARGE_QUANTUM = 32;
/** A client is active if it sent something in this period or the previous one. */
const PERIOD_MS = 1000;

/** A connection that paused in the middle of a chunk. */
export interface PausedConnection {
  resumeChunk(): void;
}

export class FairScheduler {
  private readonly clock: Clock;
  private readonly names = new Map<string, NameFlow>();
  private readonly group = new FlowGroup();
  private readonly waiting = new Set<Flow>();
  private addresses = 0;
  private isPlanned = false;
  /** The current round. Advances only while several flows are active. */
  private round = 0;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Registers a client's connection. Pass the result to `leave` when it closes. */
  join(name: string, address: string): AddressFlow {
    let whole = this.names.get(name);
    if (whole === undefined) this.names.set(name, (whole = new NameFlow(name)));
    let share = whole.addresses.get(address);
    if (share === undefined) {
      whole.addresses.set(address, (share = new AddressFlow(whole, address)));
      this.addresses++;
    }
    share.connections++;
    return share;
  }

  leave(share: AddressFlow): void {
    if (--share.connections > 0) return;
    const { name, address } = share;
    name.addresses.delete(address);
    this.addresses--;
    if (name.addresses.size === 0) this.names.delete(name.text);
  }

  /**
   * The flow that the connection currently belongs to. Undefined if its client is the only active
   * one and so is not limited.
   */
  flowOf(share: AddressFlow): Flow | undefined {
    if (this.addresses < 2) return undefined;
    const period = Math.floor(this.clock.monotonicMs() / PERIOD_MS);
    const { name } = share;
    name.group.active.note(share, period);
    this.group.active.note(name, period);
    const hasOtherNames = this.group.active.most > 1;
    if (!hasOtherNames && name.group.active.most < 2) return undefined;
    const [flow, group] = hasOtherNames ? [name, this.group] : [share, name.group];
    if (flow.round !== this.round) {
      if (flow.frames - flow.framesLeft >= SMALL_QUANTUM) group.busy.note(flow, period);
      flow.round = this.round;
      flow.frames = group.areAllBusy ? LARGE_QUANTUM : SMALL_QUANTUM;
      flow.framesLeft = flow.frames;
      this.plan();
    }
    return flow;
  }

  /** Resumes `connection` in the next round, after the flow's other paused connections. */
  wait(flow: Flow, connection: PausedConnection): void {
    flow.stopped.push(connection);
    this.waiting.add(flow);
    this.plan();
  }

  /** Starts the next round after the events that are already queued. */
  private plan(): void {
    if (this.isPlanned) return;
    this.isPlanned = true;
    this.clock.soon(() => this.next());
  }

  private next(): void {
    this.isPlanned = false;
    this.round++;
    const waiting = [...this.waiting];
    this.waiting.clear();
    for (const flow of waiting) this.resumeFlow(flow);
  }

  private resumeFlow(flow: Flow): void {
    const connections = flow.stopped;
    flow.stopped = [];
    for (const [at, connection] of connections.entries()) {
      if (flow.round === this.round && flow.framesLeft === 0) {
        flow.stopped = [...connections.slice(at), ...flow.stopped];
        this.waiting.add(flow);
        this.plan();
        return;
      }
      connection.resumeChunk();
    }
  }
}

/** A name or address that gets a quantum in each round. */
export class Flow {
  /** The last round in which the flow had input. */
  round = -1;
  framesLeft = ALL_FRAMES;
  /** The flow's quantum in that round. */
  frames = ALL_FRAMES;
  stopped: PausedConnection[] = [];
}

/** Flows that compete with each other: all names, or the addresses of one name. */
class FlowGroup {
  readonly active = new RecentCount();
  /** Flows that used at least the small quantum. */
  readonly busy = new RecentCount();

  get areAllBusy(): boolean {
    return this.busy.most >= this.active.most;
  }
}

/** Counts the distinct flows seen in the current or the previous period. */
class RecentCount {
  private period = -1;
  private noted = new Set<Flow>();
  private countBefore = 0;

  note(one: Flow, period: number): void {
    if (this.period !== period) {
      this.countBefore = this.period === period - 1 ? this.noted.size : 0;
      this.noted.clear();
      this.period = period;
    }
    this.noted.add(one);
  }

  get most(): number {
    return Math.max(this.noted.size, this.countBefore);
  }
}

class NameFlow extends Flow {
  readonly text: string;
  readonly addresses = new Map<string, AddressFlow>();
  readonly group = new FlowGroup();

  constructor(text: string) {
    super();
    this.text = text;
  }
}

/** All connections with the same name and address. */
export class AddressFlow extends Flow {
  readonly name: NameFlow;
  readonly address: string;
  connections = 0;

  constructor(name: NameFlow, address: string) {
    super();
    this.name = name;
    this.address = address;
  }
}

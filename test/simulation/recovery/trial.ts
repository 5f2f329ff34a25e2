// One simulated cluster in which one member recovers, with a supervisor and a writing client.
import { present, textFromUtf8, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import type { Member } from '../../../node/src/store/server/index.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Checks } from '../checks/checks.ts';
import type { StopReason } from '../checks/observer.ts';
import type { Host } from '../cluster/host.ts';
import { DAMAGED, QUARANTINED } from '../cluster/process.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { Scenario } from '../scenario.ts';
import { NO_OBSERVER, quietCluster } from '../testing/quiet-cluster.ts';
import { Scheduler } from '../world/scheduler.ts';

const RESTART_MS = 1_000;
const TIMEOUT_MS = 60_000;
const ALL_KEYS = new Uint8Array(1);
/** A member exits for these reasons during a recovery, and expects to be restarted. */
const EXPECTED_EXITS = [QUARANTINED, DAMAGED, 'cannot fetch cluster info'];

export interface TrialOptions {
  readonly seed: number;
  /** The number of members that bootstrap the cluster. */
  readonly members: number;
  readonly hosts: number;
  readonly flags: Readonly<Record<string, string>>;
  readonly limits?: Scenario['limits'];
  /** A second cluster starts on purpose, which Raft's checkers would report. */
  readonly replacesCluster: boolean;
}

export class Trial {
  readonly cluster: SimCluster;
  readonly scheduler = new Scheduler((error) => this.violated(String(error)));
  /** The keys of all acknowledged writes. Each is written once. */
  readonly acknowledged = new Set<string>();
  private readonly violations: string[] = [];
  private writes = 0;

  constructor({ seed, members, hosts, flags, limits, replacesCluster }: TrialOptions) {
    const checks = new Checks({ nowMs: () => this.scheduler.nowMs });
    checks.onViolation(({ check, text }) => this.violated(`${check}: ${text}`));
    this.forgot = (host) => checks.forgot(host.name);
    this.cluster = quietCluster(
      this.scheduler,
      seed,
      {
        members,
        limits,
        spareHosts: hosts - members,
        flags: Array.from({ length: hosts }, () => flags),
        disk: { latencyMs: 0.1, syncLatencyMs: 1, slowOneIn: 0, slowMs: 0 },
      },
      (host, how, reason) => this.supervise(host, how, reason),
      replacesCluster ? NO_OBSERVER : checks,
    );
  }

  /** Tells the checkers that the host's disk was emptied. */
  readonly forgot: (host: Host) => void;

  /** The hosts whose members belong to the cluster. */
  get memberHosts(): Host[] {
    return this.cluster.hosts.filter(({ entry }) => entry !== undefined);
  }

  get leader(): Host {
    return present(this.cluster.leader(), 'there is a leader');
  }

  violated(text: string): void {
    this.violations.push(text);
  }

  /** Starts all members, and waits until they serve and have applied the same entries. */
  async startAll(): Promise<void> {
    for (const host of this.memberHosts) host.start();
    await this.until('all members have caught up', () => this.isSettled);
  }

  get isSettled(): boolean {
    const leader = this.cluster.leader()?.process?.member?.raft();
    return this.memberHosts.every(
      ({ process }) =>
        process?.isServing === true && process.member?.raft().appliedIndex === leader?.commitIndex,
    );
  }

  /** Sends one write through the host, and resolves with whether it was acknowledged. */
  async write({ process }: Host): Promise<boolean> {
    const member = process?.member;
    if (process === undefined || member === undefined) return false;
    const key = `key ${this.writes++}`;
    const value = utf8FromText(key.padEnd((this.writes * 397) % 900, 'x'));
    const put = PutRequest.create({ key: utf8FromText(key), value });
    const outcome = await member.propose({ put }).catch(() => undefined);
    if (outcome === undefined || outcome.error !== undefined) return false;
    this.acknowledged.add(key);
    return true;
  }

  /** Writes through the leader, several keys at a time, and waits for the acknowledgements. */
  async fill(count: number): Promise<void> {
    const target = this.acknowledged.size + count;
    await this.until('there is a leader', () => this.cluster.leader() !== undefined);
    while (this.acknowledged.size < target) {
      const writes = Array.from({ length: Math.min(count, 8) }, () => this.write(this.leader));
      if ((await this.result(Promise.all(writes))).includes(false))
        throw new Error('a healthy cluster rejected a write');
    }
  }

  /** Writes through each of the hosts at this interval, until the returned function is called. */
  keepWriting(intervalMs: number, hosts: () => readonly Host[]): () => void {
    const next = (): void => {
      for (const host of hosts()) if (host.process?.isServing === true) void this.write(host);
      timer = this.scheduler.after(intervalMs, next);
    };
    let timer = this.scheduler.after(0, next);
    return () => timer.cancel();
  }

  /** Cuts every link between these hosts and all others. */
  isolate(hosts: readonly Host[]): void {
    const { network } = this.cluster;
    for (const inside of hosts) {
      for (const outside of this.cluster.hosts.filter((host) => !hosts.includes(host))) {
        network.cut(inside.name, outside.name);
        network.cut(outside.name, inside.name);
      }
    }
  }

  async forMs(spanMs: number): Promise<void> {
    await this.scheduler.run(this.scheduler.nowMs + spanMs, () => this.violations.length > 0);
    this.assertNoViolation();
  }

  /** @throws Error after a violation, or if the condition does not come true */
  async until(condition: string, isTrue: () => boolean): Promise<void> {
    const isOver = (): boolean => this.violations.length > 0 || isTrue();
    await this.scheduler.run(this.scheduler.nowMs + TIMEOUT_MS, isOver);
    this.assertNoViolation();
    if (!isTrue()) throw new Error(`timed out waiting until ${condition}`);
  }

  /** Lets simulated time pass until the promise settles. */
  async result<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    promise.then(settle, settle);
    await this.until('a request has finished', () => isSettled);
    return promise;
  }

  private assertNoViolation(): void {
    if (this.violations.length > 0) throw new Error(this.violations.join('\n'));
  }

  private supervise(host: Host, how: StopReason, reason: string): void {
    const isExpected = how === 'stop' || EXPECTED_EXITS.some((text) => reason.includes(text));
    if (!isExpected) this.violated(`${host.name} exited: ${reason}`);
    if (how === 'stop' && reason.includes('removed')) return;
    this.scheduler.after(RESTART_MS, () => host.start());
  }
}

export function keysOn(member: Member): Set<string> {
  const { kvs } = member.store.range(ALL_KEYS, ALL_KEYS);
  return new Set(kvs.map(({ key }) => textFromUtf8(key) ?? ''));
}

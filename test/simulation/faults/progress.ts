// Checks that a connected quorum with working disks commits within a bound, while other faults
// last.
import { utf8FromText, type MemberId } from '../../../node/src/foundation/base/index.ts';
import { KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { SimClient } from '../clients/index.ts';
import type { Host } from '../cluster/host.ts';
import type { SimProcess } from '../cluster/process.ts';
import type { Nemesis } from './nemesis.ts';

/**
 * The longest recovery has two waits and an election: a stale-disk check that times out (2 s) and
 * then gives up on a peer's entries (3 s), or a leader that cannot commit (5 s).
 */
export const PROGRESS_BOUND_MS = 10_000;
const INTERVAL_MS = 500;
const UNUSED = { key: utf8FromText('probe') };

export class ProgressCheck {
  private readonly nemesis: Nemesis;
  private readonly client: SimClient;
  /** Since when each process has run without interruption, on a disk that works. */
  private workingSinceMs = new Map<SimProcess, number>();
  private readonly committedMs = new Map<Host, number>();
  private probes = 0;

  constructor(nemesis: Nemesis) {
    this.nemesis = nemesis;
    // A probe that fails is simply not a commit.
    this.client = new SimClient({ ...nemesis.parts, name: 'progress', unexpected() {} });
  }

  async run(isOver: () => boolean): Promise<void> {
    const { scheduler } = this.nemesis.parts;
    while (!isOver()) {
      this.observe();
      this.probe();
      this.check(scheduler.nowMs - PROGRESS_BOUND_MS);
      await scheduler.pause(INTERVAL_MS);
    }
  }

  private observe(): void {
    const { nemesis, workingSinceMs: before } = this;
    const { cluster, scheduler, operator } = nemesis.parts;
    this.workingSinceMs = new Map();
    // The promise does not cover lost state, or a member that needs a snapshot and cannot get one.
    if (nemesis.damaged !== undefined || operator.isRestoring || cluster.interruptsSnapshots)
      return;
    for (const { process, disk, isDamaged, isRotten } of nemesis.memberHosts()) {
      if (process === undefined || isDamaged || isRotten) continue;
      const sinceMs = before.get(process) ?? scheduler.nowMs;
      const { pausedUntilMs } = process.clock;
      this.workingSinceMs.set(process, Math.max(sinceMs, pausedUntilMs, disk.stalledUntilMs));
    }
  }

  /** Writes through each member in turn. */
  private probe(): void {
    const { scheduler } = this.nemesis.parts;
    const hosts = this.workingHosts(scheduler.nowMs).filter(({ staysLearner }) => !staysLearner);
    const host = hosts[this.probes++ % hosts.length];
    if (host === undefined) return;
    this.client.call(host.name, KVService.deleteRange, UNUSED, { timeoutMs: 3_000 }).then(
      () => this.committedMs.set(host, scheduler.nowMs),
      () => {},
    );
  }

  private check(sinceMs: number): void {
    const working = this.workingHosts(sinceMs);
    for (const host of working) {
      const group = this.connectedTo(host, working, sinceMs);
      if (group.some((one) => (this.committedMs.get(one) ?? 0) >= sinceMs)) continue;
      if (!this.isQuorum(group)) continue;
      const names = group.map(({ name }) => name).join(' ');
      const text = `${names} have been a connected quorum with working disks for ${PROGRESS_BOUND_MS} ms`;
      return this.nemesis.parts.violated('progress', `${text}, but have committed no write`);
    }
  }

  private workingHosts(sinceMs: number): Host[] {
    return this.nemesis.memberHosts().filter(({ process }) => {
      const workingMs = process && this.workingSinceMs.get(process);
      return workingMs !== undefined && workingMs <= sinceMs;
    });
  }

  /** Any chain of links counts, because members relay each other's messages. */
  private connectedTo(first: Host, hosts: readonly Host[], sinceMs: number): Host[] {
    const { network } = this.nemesis.parts;
    const works = (from: Host, to: Host): boolean => network.hasWorked(from.name, to.name, sinceMs);
    const group = new Set([first]);
    for (const reached of group)
      for (const host of hosts) if (works(reached, host) && works(host, reached)) group.add(host);
    return [...group];
  }

  /** During a membership change, it must be one in the view of every member. */
  private isQuorum(group: readonly Host[]): boolean {
    const ids = new Set(group.map(({ process }) => process?.member?.localId));
    const hasMajority = (voters: ReadonlySet<MemberId>): boolean =>
      2 * [...voters].filter((id) => ids.has(id)).length > voters.size;
    const views = this.nemesis
      .memberHosts()
      .flatMap(({ votersLastSeen }) => (votersLastSeen.size === 0 ? [] : [votersLastSeen]));
    return views.length > 0 && views.every(hasMajority);
  }
}

// Periodic tasks of the leader: revoking expired leases, and raising the cluster version once all
// members support a newer one (etcd: monitorClusterVersions in
// server/etcdserver/server.go).
import { atNextPeriod, type Logger, type Timer } from '../../base/index.ts';
import { LEASE_POLL_INTERVAL_MS } from '../../lease/index.ts';
import { ClusterVersionSetRequest } from '../../wire/gen/membership.ts';
import type { Member } from '../member/member.ts';
import { MIN_CLUSTER_VERSION, clusterVersionOf, compareVersions } from '../../config/index.ts';
import { localVersion } from '../migration/member-version.ts';

const VERSION_INTERVAL_MS = 4_000;

/**
 * Fetches the highest cluster version that a member allows. Resolves with undefined if it is
 * unreachable.
 */
export type VersionProbe = (peerUrls: readonly string[]) => Promise<string | undefined>;

export class LeaderTasks {
  private readonly member: Member;
  private readonly probe: VersionProbe;
  private readonly logger: Logger;
  private timers: Timer[] = [];
  private stopped = false;

  constructor(member: Member, probe: VersionProbe) {
    this.member = member;
    this.probe = probe;
    this.logger = member.logger;
  }

  start(): void {
    this.every(LEASE_POLL_INTERVAL_MS, () => this.pollLeases());
    this.every(VERSION_INTERVAL_MS, () => this.updateClusterVersion());
    this.watchFirstCommit();
  }

  stop(): void {
    this.stopped = true;
    for (const timer of this.timers) timer.cancel();
  }

  private watchFirstCommit(): void {
    this.member.onFirstCommit(() => {
      this.watchFirstCommit();
      this.updateClusterVersion().catch((error: unknown) => this.warn(error));
    });
  }

  private every(intervalMs: number, work: () => Promise<void>): void {
    let timer: Timer;
    const again = (): void => {
      if (this.stopped) return;
      work()
        .catch((error: unknown) => this.warn(error))
        .finally(() => set());
    };
    const set = (): void => {
      this.timers = this.timers.filter((one) => one !== timer);
      timer = atNextPeriod(this.member.world.clock, intervalMs, again);
      this.timers.push(timer);
    };
    set();
  }

  private warn(error: unknown): void {
    if (!this.stopped) this.logger.warn('leader background task failed', { error: String(error) });
  }

  private async pollLeases(): Promise<void> {
    const { member } = this;
    // Skipping is safe: the next poll finds the expired leases again.
    if (member.isLeader && !member.proposer.isSuspended) await member.timekeeper.poll();
  }

  /** Sets the cluster version to the lowest member version. Only a downgrade lowers it. */
  private async updateClusterVersion(): Promise<void> {
    const { member } = this;
    if (!member.isLeader) return;
    // The version to keep may still be in the part of the log that is being replayed.
    if (member.config.keepClusterVersion) await member.caughtUp();
    const next = this.nextVersion(await this.lowestVersion());
    if (next === undefined || next === member.membership.clusterVersion) return;
    await member.propose({ clusterVersionSet: ClusterVersionSetRequest.create({ ver: next }) });
  }

  /** Undefined if the version should not change. */
  private nextVersion(lowest: string | undefined): string | undefined {
    const { clusterVersion, downgrade } = this.member.membership;
    if (clusterVersion === undefined)
      return lowest === undefined ? MIN_CLUSTER_VERSION : clusterVersionOf(lowest);
    if (lowest === undefined) return undefined;
    if (downgrade.enabled) return downgrade.targetVersion;
    const next = clusterVersionOf(lowest);
    return compareVersions(next, clusterVersion) > 0 ? next : undefined;
  }

  /** Undefined if any member is unreachable. */
  private async lowestVersion(): Promise<string | undefined> {
    const { member } = this;
    const others = member.membership.list().filter((one) => one.id !== member.localId);
    const versions = await Promise.all(others.map((one) => this.probe(one.peerUrls)));
    let lowest = localVersion(member).allowed;
    for (const version of versions) {
      if (version === undefined) return undefined;
      if (compareVersions(version, lowest) < 0) lowest = version;
    }
    return lowest;
  }
}

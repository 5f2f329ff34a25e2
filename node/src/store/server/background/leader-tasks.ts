// Periodic tasks of the leader: revoking expired leases, and raising the cluster version once all
// members support a newer one.
import {
  clusterVersionOf,
  compareVersions,
  atNextPeriod,
  type Logger,
  type Timer,
} from '../../../foundation/base/index.ts';
import { LEASE_POLL_INTERVAL_MS } from '../../lease/index.ts';
import { ClusterVersionSetRequest } from '../../../foundation/wire/gen/membership.ts';
import type { Member } from '../member/member.ts';
import { MIN_CLUSTER_VERSION } from '../../server-flags/index.ts';
import { localVersion } from '../migration/member-version.ts';

interface LeadingMember extends Pick<
  Member,
  'logger' | 'isLeader' | 'localId' | 'onFirstCommit' | 'caughtUp'
> {
  readonly world: Pick<Member['world'], 'clock'>;
  readonly config: Pick<Member['config'], 'keepClusterVersion'>;
  readonly state: { readonly stepDown: Pick<Member['state']['stepDown'], 'current'> };
  readonly replica: Pick<Member['replica'], 'canPropose'>;
  readonly proposer: Pick<Member['proposer'], 'isSuspended'>;
  readonly timekeeper: Pick<Member['timekeeper'], 'poll'>;
  readonly membership: Pick<Member['membership'], 'clusterVersion' | 'downgrade' | 'list'>;
  propose(request: Parameters<Member['propose']>[0]): Promise<unknown>;
}

const VERSION_INTERVAL_MS = 4_000;

/**
 * Fetches the highest cluster version that a member allows. Resolves with undefined if it is
 * unreachable.
 */
export type VersionProbe = (peerUrls: readonly string[]) => Promise<string | undefined>;

export class LeaderTasks {
  private readonly member: LeadingMember;
  private readonly probe: VersionProbe;
  private readonly logger: Logger;
  private readonly timers = new Map<unknown, Timer>();
  private stopped = false;

  constructor(member: LeadingMember, probe: VersionProbe) {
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
    for (const timer of this.timers.values()) timer.cancel();
  }

  private watchFirstCommit(): void {
    this.member.onFirstCommit(() => {
      this.watchFirstCommit();
      this.updateClusterVersion().catch((error: unknown) => this.warn(error));
    });
  }

  private every(intervalMs: number, work: () => Promise<void>): void {
    const run = (): void => {
      if (this.stopped) return;
      work()
        .catch((error: unknown) => this.warn(error))
        .finally(() => this.every(intervalMs, work));
    };
    this.timers.set(work, atNextPeriod(this.member.world.clock, intervalMs, run));
  }

  private warn(error: unknown): void {
    if (!this.stopped) this.logger.warn('leader background task failed', { error: String(error) });
  }

  private async pollLeases(): Promise<void> {
    const { member } = this;
    if (member.state.stepDown.current !== undefined) return;
    // Skipping is safe: the next poll finds the expired leases again.
    const canPropose = member.isLeader && member.replica.canPropose && !member.proposer.isSuspended;
    if (canPropose) await member.timekeeper.poll();
  }

  /** Raises the cluster version as far as every member allows. Only a downgrade lowers it. */
  private async updateClusterVersion(): Promise<void> {
    const { member } = this;
    if (!member.isLeader) return;
    // The version to keep may still be in the part of the log that is being replayed.
    if (member.config.keepClusterVersion) await member.caughtUp();
    const peers = member.membership.list().filter((one) => one.id !== member.localId);
    const reported = await Promise.all(peers.map((one) => this.probe(one.peerUrls)));
    const { clusterVersion, downgrade } = member.membership;
    const current = clusterVersion ?? MIN_CLUSTER_VERSION;
    // An unreachable member is known to allow only the current version.
    const ceiling = reported
      .map((one) => one ?? current)
      .reduce(older, localVersion(member).allowed);
    const isLowered = downgrade.enabled && !reported.includes(undefined);
    const ver = isLowered ? downgrade.targetVersion : newer(current, clusterVersionOf(ceiling));
    if (ver !== clusterVersion)
      await member.propose({ clusterVersionSet: ClusterVersionSetRequest.create({ ver }) });
  }
}

const older = (a: string, b: string): string => (compareVersions(b, a) < 0 ? b : a);
const newer = (a: string, b: string): string => (compareVersions(b, a) > 0 ? b : a);

// One run of the member in a pod, from start to stop, with its background tasks.
import { pause } from '../../foundation/base/index.ts';
import {
  startMember,
  type Member,
  type ProcessExitHooks,
  type RunningMember,
} from '../../store/server/index.ts';
import {
  registerMembershipMetrics,
  registerReplicaMetrics,
  type ReplicaCounts,
} from './metrics.ts';
import { registerReconcilerMetrics, statusCache } from './reconciler-metrics.ts';
import { BootstrapWaker } from './request-bootstrap.ts';
import type { DiscoveryDeps } from './discovery.ts';
import { recordBootstrapped, type StartPlan } from './join.ts';
import { prepareShutdown } from './shutdown.ts';
import { memberEndpoints } from './member-routes.ts';
import { ProgressRecorder } from './progress-recorder.ts';
import { becomeVoter } from './promotion.ts';
import { MembershipSync } from './membership-sync.ts';
import {
  SNAPSHOT_NOT_STORED,
  type DataMark,
  isAbandoned,
  isSameData,
  isUnrecorded,
} from '../kubernetes/index.ts';

const RETRY_MS = 1_000;
/** Clients keep arriving until the Service's endpoints reflect the readiness change. */
const ENDPOINTS_MS = 2_000;
/** Grace period for client calls. Watches never finish on their own. */
const CLIENT_DRAIN_MS = 1_000;

export interface MemberInstanceDeps extends DiscoveryDeps {
  readonly onFatal: ProcessExitHooks['onFatal'];
  readonly counts: ReplicaCounts;
  /** Called when the member was removed or its data was replaced, so a new instance must start. */
  readonly onRestart: (reason: string) => void;
  /** Awaited last before clients are served. */
  readonly beforeServing: () => Promise<void>;
}

export class MemberInstance {
  readonly data: DataMark;
  private readonly deps: MemberInstanceDeps;
  private readonly running: RunningMember;
  private readonly membershipSync: MembershipSync;
  private readonly recorder: ProgressRecorder;
  private readonly stopping: AbortController;
  private readonly isRemoved: () => boolean;

  private constructor(
    deps: MemberInstanceDeps,
    running: RunningMember,
    generation: number,
    stopping: AbortController,
    isRemoved: () => boolean,
  ) {
    this.deps = deps;
    this.running = running;
    this.data = { clusterId: running.member.membership.clusterId, generation };
    this.stopping = stopping;
    this.isRemoved = isRemoved;
    this.recorder = new ProgressRecorder(running, this.data, deps.progress, deps.logger);
    this.membershipSync = new MembershipSync({
      ...deps,
      member: running.member,
      generation,
      warn: (code, reason) => deps.reporter.warn(code, reason),
    });
  }

  /** @throws Error if the member cannot start */
  static async start(deps: MemberInstanceDeps, entry: StartPlan): Promise<MemberInstance> {
    const { volume, records, certificates, logger, onFatal, onRestart } = deps;
    const generation = await volume.generation();
    const installation = records.installation ?? (await volume.installation());
    const stopping = new AbortController();
    let removed = false;
    const running = await startMember(
      { ...entry.config, installation },
      logger,
      {
        onFatal,
        onRemoved() {
          removed = true;
          if (!stopping.signal.aborted) onRestart('the member was removed from the cluster');
        },
        onRestore: () => onRestart('a restore was committed'),
        onQuarantined: () => onRestart('the database is corrupt and must be rebuilt'),
      },
      {
        certificates,
        bootstrapPlan: entry.bootstrapPlan,
        knownPeers: entry.neighbours,
        report: (code, reason) => void deps.reporter.recordEvent(code, reason),
        peerEndpoints: (member) => memberEndpoints(member, generation),
        beforeServing: async (member) => {
          const recorded = untilRecorded(deps, member, generation, stopping.signal);
          // Only new data waits. Other starts must not depend on the API server.
          if (entry.isUnrecorded) await recorded;
          await deps.beforeServing();
          return !stopping.signal.aborted;
        },
      },
    );
    const instance = new MemberInstance(deps, running, generation, stopping, () => removed);
    instance.startBackgroundTasks();
    return instance;
  }

  get serveProbe(): RunningMember['serveProbe'] {
    return this.running.serveProbe;
  }

  get stopped(): AbortSignal {
    return this.stopping.signal;
  }

  get isArchived(): boolean {
    return this.running.isArchived;
  }

  get member(): Member {
    return this.running.member;
  }

  /**
   * Why the member is not ready for clients, or undefined if it is. Does not depend on other
   * members.
   */
  get readyProblem(): string | undefined {
    const { member, isServing } = this.running;
    if (this.stopping.signal.aborted) return 'the member is stopping';
    const { failure } = member.snapshots.receiver;
    if (failure !== undefined) return `${SNAPSHOT_NOT_STORED}: ${failure}`;
    if (!isServing) return 'the member has not caught up with the cluster yet';
    const { readyProblem } = member.progress;
    if (readyProblem !== undefined) return readyProblem;
    const own = member.membership.get(member.localId);
    if (own === undefined) return 'the member is not part of the cluster';
    return own.isLearner ? 'the member is a learner and is still catching up' : undefined;
  }

  /**
   * Shuts down for pod termination: leaves the Service, leaves the cluster after a scale-down, then
   * stops.
   */
  async shutDown(): Promise<void> {
    const { member } = this.running;
    const wasReady = this.readyProblem === undefined;
    this.stopping.abort();
    if (wasReady) await pause(this.deps.world.clock, ENDPOINTS_MS);
    // Move clients to other members first, so that they do not notice the leadership transfer.
    if (member.membership.voters().length > 1) await this.running.closeToClients(CLIENT_DRAIN_MS);
    await this.recorder.recordLast();
    await prepareShutdown({
      ...this.deps,
      member,
      isRemoved: this.isRemoved,
      warn: (code, reason) => this.deps.reporter.warn(code, reason),
    });
    await this.halt();
  }

  /** Stops without notifying the cluster, because another instance follows. */
  async halt(): Promise<void> {
    this.stopping.abort();
    this.membershipSync.stop();
    // No leadership transfer: it already happened, or a restore is replacing every member's data.
    await this.running.stop(false);
  }

  private startBackgroundTasks(): void {
    const { logger } = this.deps;
    const { member } = this.running;
    this.membershipSync.start();
    void this.recorder.run(this.stopping.signal);
    this.registerMetrics();
    becomeVoter(member, this.deps, () => this.stopping.signal.aborted).catch((error: unknown) => {
      logger.warn('failed to become a voter', { error: String(error) });
    });
  }

  private registerMetrics(): void {
    const { member, metrics } = this.running;
    const { counts, pods, api } = this.deps;
    registerReconcilerMetrics(metrics.registry, statusCache(api, pods, member.world.clock));
    registerMembershipMetrics(metrics.registry, member);
    registerReplicaMetrics(metrics.registry, pods.statefulSet, counts);
  }
}

/**
 * Resolves once the cluster state ConfigMap accepts this data or does not apply to it. Keeps
 * waiting while the data is abandoned or is a restore placeholder, or while the ConfigMap is
 * unreadable.
 */
async function untilRecorded(
  deps: MemberInstanceDeps,
  member: Member,
  generation: number,
  stopping: AbortSignal,
): Promise<void> {
  const data = { clusterId: member.membership.clusterId, generation };
  const { records, volume, logger, world, onRestart } = deps;
  const bootstrap = new BootstrapWaker(deps);
  while (!stopping.aborted) {
    try {
      const record = await records.read();
      if (record !== undefined && isAbandoned(record, data)) {
        onRestart(`generation ${data.generation} was canceled; the cluster continued without it`);
      } else if (record !== undefined && isUnrecorded(record, data)) {
        await recordBootstrapped(records, data);
        continue; // the request may have just been canceled
      } else if (record?.placeholderGeneration !== data.generation) {
        // If the ConfigMap is missing, the leader recreates it on its next reconciliation.
        await volume.markRecorded(data);
        const { installation } = records;
        if (record === undefined || installation === undefined || !isSameData(record, data)) return;
        member.installation = installation;
        await volume.markInstallation(installation);
        return;
      } else await bootstrap.wake();
    } catch (error) {
      logger.warn('failed to update the cluster state ConfigMap; retrying', {
        error: String(error),
      });
    }
    await pause(world.clock, RETRY_MS);
  }
}

// A pod's part in the standby settings. The code that reads archives is large, so it is passed in,
// and is loaded only by the pods that need it (standby/in-pod.ts).
import type { StandbyProgress } from '../../foundation/wire/standby-progress.ts';
import { STANDBY_FROM, type PodReport } from '../kubernetes/index.ts';
import { callUrl } from '../../store/peer/index.ts';
import { PROBE_ROUTES } from '../../foundation/wire/probe-routes.ts';
import { StandbyPort, tlsReport, type Member } from '../../store/server/index.ts';
import { peerTlsOf } from '../../store/tls/index.ts';
import { promotionIn } from '../../store/member-data/index.ts';
import type { ServerConfig } from '../../store/server-flags/index.ts';
import type { DiscoveryDeps } from './discovery.ts';
import type { MemberInstance } from './member-instance.ts';
import { registerReplicaMetrics, type ReplicaCounts } from './metrics.ts';
import { PROBE_TIMEOUT_MS } from './peer-client.ts';
import type { Environment } from './pods.ts';
import type { ProbeState } from './probe-port.ts';
import { registerReconcilerMetrics, statusCache } from './reconciler-metrics.ts';

export interface StandbyDeps extends Omit<DiscoveryDeps, 'config' | 'hasSource'> {
  readonly environment: Environment;
  readonly configNow: () => ServerConfig;
}

export interface StandbyRoles {
  /** Runs the member as a standby. */
  follower(): { readonly progress: StandbyProgress; run(stopped: AbortSignal): Promise<void> };
  /** `run` resolves with true when the cluster is no longer a primary. */
  watcher(
    instance: MemberInstance,
    isServing: () => Promise<boolean>,
  ): {
    untilCleared(stopped: AbortSignal, onWaiting: (reason: string) => void): Promise<void>;
    run(stopped: AbortSignal): Promise<boolean>;
  };
}

export type LoadStandby = (deps: StandbyDeps) => Promise<StandbyRoles>;

export class StandbyPod {
  /** Set while the pod follows. */
  probeState: (() => ProbeState) | undefined;
  /** Why the start check keeps the member from serving, if it does. */
  startProblem: string | undefined;
  private readonly deps: StandbyDeps;
  private readonly load: LoadStandby;
  private roles: Promise<StandbyRoles> | undefined;
  private watched: MemberInstance | undefined;
  /** A restore restarts all members at once, and must not depend on the other site. */
  private hasServed = false;

  constructor(deps: StandbyDeps, load: LoadStandby) {
    this.deps = deps;
    this.load = load;
  }

  get hasSource(): boolean {
    return this.deps.environment[STANDBY_FROM] !== undefined;
  }

  /** Resolves when the cluster is no longer a standby, or on abort. */
  async follow(stopped: AbortSignal, counts: ReplicaCounts): Promise<void> {
    const { api, pods, world, logger, certificates, configNow } = this.deps;
    this.hasServed = false;
    const follower = (await this.loaded()).follower();
    const progress = () => follower.progress;
    const port = new StandbyPort({
      config: configNow(),
      clock: world.clock,
      logger,
      certificates,
      progress,
    });
    registerReconcilerMetrics(port.registry, statusCache(api, pods, world.clock));
    registerReplicaMetrics(port.registry, pods.statefulSet, counts);
    const problem = (): string | undefined => {
      const { source, problem: cause } = progress();
      return source === ''
        ? `the standby has no complete copy yet${cause && `: ${cause}`}`
        : undefined;
    };
    await port.listen();
    this.probeState = () => ({
      startProblem: undefined,
      readyProblem: problem(),
      undecided: 'holding',
      survey: () => undefined,
      report: () => this.report(problem(), counts.replicas ?? 0),
      tls: () => tlsReport(certificates.live),
      rest: port.serve,
    });
    try {
      await follower.run(stopped);
    } finally {
      this.probeState = undefined;
      await port.close();
    }
  }

  /**
   * Watches a running member once its cluster uses any of the standby settings. Call it repeatedly.
   * The first call resolves when the member may serve.
   */
  async watch(
    instance: MemberInstance,
    isPromoteSet: boolean,
    onDemoted: () => void,
  ): Promise<void> {
    if (this.watched === instance || !(this.hasSource || isPromoteSet || hasMoved(instance.member)))
      return;
    this.watched = instance;
    const { stopped, member } = instance;
    const { pods, reporter } = this.deps;
    const isServing = async () => {
      const ordinals = member.membership.list().flatMap((one) => pods.ordinalOf(one) ?? []);
      const others = ordinals.filter((ordinal) => ordinal !== pods.ordinal);
      return this.hasServed || (await this.readyAmong(others)).length > 0;
    };
    const watcher = (await this.loaded()).watcher(instance, isServing);
    void watcher.run(stopped).then((isDemoted) => isDemoted && onDemoted());
    await watcher.untilCleared(stopped, (reason) => {
      if (reason !== this.startProblem) void reporter.warn('RoleUnknown', reason);
      this.startProblem = reason;
    });
    this.startProblem = undefined;
    this.hasServed ||= !stopped.aborted;
  }

  private loaded(): Promise<StandbyRoles> {
    return (this.roles ??= this.load(this.deps));
  }

  /** For a rollout, the members that have a copy count as voters. */
  private async report(problem: string | undefined, replicas: number): Promise<PodReport> {
    if (problem !== undefined) return { problem, blankClaim: null, cluster: null };
    const voters = await this.readyAmong(Array.from({ length: replicas }, (_, ordinal) => ordinal));
    const cluster = { voters, learners: [], impaired: [], databaseBytes: 0 };
    const hasOldData = await this.deps.volume.hasOldData();
    return { problem: null, blankClaim: null, cluster, hasOldData };
  }

  private async readyAmong(ordinals: readonly number[]): Promise<number[]> {
    const { pods, certificates } = this.deps;
    const responses = await Promise.all(
      ordinals.map((ordinal) =>
        callUrl(
          PROBE_ROUTES.ready,
          pods.probeUrlOf(ordinal),
          { timeoutMs: PROBE_TIMEOUT_MS },
          peerTlsOf(this.deps.configNow(), certificates),
        ).catch(() => undefined),
      ),
    );
    return ordinals.filter((_, i) => responses[i]?.status === 200);
  }
}

const hasMoved = ({ state }: Member): boolean =>
  state.stepDown.current !== undefined || promotionIn(state.backend.bucket('meta')) !== undefined;

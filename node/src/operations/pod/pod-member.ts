// The lifecycle of a member in a pod (--discovery-mode=kubernetes). It decides how to start,
// restarts the member when its data is replaced or it is removed from the cluster, and shuts down
// on request.
import { waitAtMost, present, type Logger, type World } from '../../foundation/base/index.ts';
import { KubernetesApi, RecordStore, type PodReport } from '../kubernetes/index.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { openCertificates, peerTlsOf } from '../../store/tls/index.ts';
import { tlsReport, type ProcessExitHooks } from '../../store/server/index.ts';
import type { ServerConfig } from '../../store/server-flags/index.ts';
import { viewOfCluster } from './cluster-view.ts';
import { StatusReporter } from './status-reporter.ts';
import { Discovery, type DiscoveryDeps } from './discovery.ts';
import { Volume } from './disk.ts';
import { MemberInstance } from './member-instance.ts';
import { PeerClient } from './peer-client.ts';
import { podLookup } from './pod-addresses.ts';
import { configOfPod, listenHostOf, podsOf, type Environment, type Pods } from './pods.ts';
import { ProbePort, type ProbeState } from './probe-port.ts';
import { ProgressStore } from './progress-store.ts';
import { StandbyPod, type LoadStandby } from './standby-pod.ts';
import { StatefulSetFollower } from './stateful-set-follower.ts';

const POLL_MS = 200;

type Ready = Omit<DiscoveryDeps, 'config'> & {
  /** Uses the URL scheme of the current TLS policy. */
  readonly configNow: () => ServerConfig;
};

export class PodMember {
  private readonly config: ServerConfig;
  private readonly logger: Logger;
  private readonly onFatal: ProcessExitHooks['onFatal'];
  private readonly environment: Environment;
  private readonly loadStandby: LoadStandby;
  private readonly world: World = realWorld();
  private readonly pods: Pods;
  private readonly api: KubernetesApi;
  private readonly probes: ProbePort;
  private readonly stopped = new AbortController();
  private problem: () => string = () => 'the member is starting';
  private discovery: Discovery | undefined;
  private ready: Ready | undefined;
  private instance: MemberInstance | undefined;
  private standby: StandbyPod | undefined;
  private statefulSet: StatefulSetFollower | undefined;
  /** Serializes the starts and stops of member instances. */
  private cycle: Promise<void> = Promise.resolve();
  private stopping: Promise<void> | undefined;

  /** @throws ConfigError or KubernetesError if the pod's environment is invalid */
  constructor(
    config: ServerConfig,
    logger: Logger,
    onFatal: ProcessExitHooks['onFatal'],
    environment: Environment,
    loadStandby: LoadStandby,
  ) {
    this.loadStandby = loadStandby;
    this.config = config;
    this.logger = logger;
    this.onFatal = onFatal;
    this.environment = environment;
    this.pods = podsOf(present(config.kubernetes, 'the mode is kubernetes'), environment);
    this.api = KubernetesApi.fromPod({ environment });
    this.probes = new ProbePort(this.world.clock, logger, () => this.probeState());
  }

  /**
   * Starts the member in the background.
   * @throws Error if the probe port cannot be bound
   */
  async start(): Promise<void> {
    await this.probes.listen(await listenHostOf(this.pods, this.environment));
    this.next();
  }

  /** Called on SIGTERM. */
  stop(): Promise<void> {
    return (this.stopping ??= this.finish());
  }

  private async finish(): Promise<void> {
    this.stopped.abort();
    // A start in progress cannot be interrupted.
    await this.cycle;
    await this.instance?.shutDown();
    this.ready?.client.close();
    this.ready?.certificates.close();
    await this.probes.close();
    this.api.close();
  }

  /** Queues the start of the next instance. */
  private next(): void {
    this.cycle = this.cycle
      .then(() => this.startInstance())
      .catch((error: unknown) => this.onFatal(error));
  }

  private async startInstance(): Promise<void> {
    if (this.stopped.signal.aborted) return;
    this.ready ??= await this.open();
    if (this.ready === undefined) return;
    const counts = (this.statefulSet ??= this.followStatefulSet(this.ready));
    const standby = (this.standby ??= new StandbyPod(
      { ...this.ready, environment: this.environment },
      this.loadStandby,
    ));
    const deps = { ...this.ready, config: this.ready.configNow(), hasSource: standby.hasSource };
    const discovery = new Discovery(deps);
    this.discovery = discovery;
    this.problem = () => discovery.problem;
    const entry = await discovery.run(this.stopped.signal);
    if (entry === undefined) return;
    this.problem = () => 'the member is starting';
    if (entry === 'follow')
      return standby.follow(this.stopped.signal, counts).then(() => this.next());
    const { onFatal } = this;
    const over: { reason?: string } = {};
    const onRestart = (reason: string): void => {
      over.reason ??= reason;
      this.restart(reason);
    };
    const checked = Promise.withResolvers<void>();
    const beforeServing = () => checked.promise;
    this.instance = await MemberInstance.start(
      { ...deps, onFatal, onRestart, counts, beforeServing },
      entry,
    );
    this.discovery = undefined;
    checked.resolve(this.watchRole());
    // A restart may have been requested during startup.
    if (over.reason !== undefined) this.restart(over.reason);
  }

  private async watchRole(): Promise<void> {
    const { instance, standby, statefulSet } = this;
    if (instance === undefined) return;
    const onDemoted = () =>
      instance === this.instance && this.restart('the cluster is no longer a primary');
    await standby
      ?.watch(instance, statefulSet?.isPromoteSet === true, onDemoted)
      .catch(this.onFatal);
  }

  private followStatefulSet(ready: Ready): StatefulSetFollower {
    const follower = new StatefulSetFollower({
      ...ready,
      member: () => this.instance?.member,
      onRead: () => void this.watchRole(),
    });
    void follower.run(this.stopped.signal);
    return follower;
  }

  private restart(reason: string): void {
    const { instance } = this;
    if (instance === undefined || this.stopped.signal.aborted) return;
    this.instance = undefined;
    this.logger.warn('restarting the member', { reason });
    this.cycle = this.cycle.then(() => instance.halt());
    this.next();
  }

  /**
   * Waits for the TLS policy, which determines how to connect to peers. Returns undefined if the
   * process is stopped first.
   */
  private async open(): Promise<Ready | undefined> {
    const { logger, world, api, pods } = this;
    const lookup = podLookup(api, pods, world.clock);
    const certificates = { ...(await openCertificates(this.config, logger)), lookup };
    const { live } = certificates;
    if (live !== undefined) {
      this.problem = () => `waiting for ${live.waitingFor ?? 'nothing'}`;
      const policy = live.waitUntilReady(logger);
      while (live.current === undefined) {
        if (this.stopped.signal.aborted) return undefined;
        await waitAtMost(world.clock, POLL_MS, policy);
      }
    }
    const scheme = () => live?.current?.advertise ?? 'http';
    const host = await listenHostOf(pods, this.environment);
    const configNow = () => configOfPod(this.config, pods, scheme(), host);
    const config = configNow();
    return {
      world,
      logger,
      api,
      pods,
      configNow,
      certificates,
      volume: new Volume(config, world, logger),
      records: new RecordStore(api, pods),
      progress: new ProgressStore(api, pods),
      client: new PeerClient(pods, peerTlsOf(config, certificates), scheme),
      reporter: new StatusReporter(api, pods, world.clock, logger),
    };
  }

  private probeState(): ProbeState {
    if (this.standby?.probeState) return this.standby.probeState();
    const { instance, discovery } = this;
    const isEmpty = discovery?.disk?.kind !== 'data';
    return {
      startProblem: instance === undefined ? this.problem() : undefined,
      readyProblem: instance && (this.standby?.startProblem ?? instance.readyProblem),
      undecided: discovery?.disk === undefined ? undefined : isEmpty ? 'empty' : 'holding',
      older: discovery?.older,
      survey: () => discovery?.survey(),
      report: () => this.report(),
      rest: instance?.serveProbe,
      tls:
        discovery?.awaitsCertificate || discovery?.older
          ? () => tlsReport(this.ready?.certificates.live)
          : undefined,
    };
  }

  private async report(): Promise<PodReport> {
    const { instance } = this;
    const problem =
      instance === undefined
        ? this.problem()
        : (this.standby?.startProblem ?? instance.readyProblem);
    if (instance !== undefined && problem === undefined)
      return {
        blankClaim: null,
        ...(await viewOfCluster(instance.member, this.pods)),
        hasOldData: await this.ready?.volume.hasOldData(),
      };
    const { uid = '', isBlank = false, isRetiring = false } = this.discovery?.claim ?? {};
    return {
      problem: problem ?? null,
      blankClaim: isBlank ? { uid, isRetiring } : null,
      cluster: null,
    };
  }
}

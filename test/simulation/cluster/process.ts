// One process: a real member on a simulated machine, from start to exit.
import {
  DataLossError,
  EtcdError,
  type CallContext,
  type Logger,
  type World,
} from '../../../node/src/foundation/base/index.ts';
import {
  HealthStatus,
  healthService,
  interceptMethod,
  type Registration,
} from '../../../node/src/store/api/index.ts';
import {
  isPacket,
  type Endpoint as PeerEndpoint,
  type Router,
} from '../../../node/src/store/peer/index.ts';
import { Passwords } from '../../../node/src/foundation/platform/index.ts';
import {
  BackgroundTasks,
  Failover,
  LeaseForwarder,
  PeerCalls,
  archiveService,
  clientServices,
  learnerGuard,
  newRouter,
  openMember,
  peerEndpoints,
  publish,
  type Member,
  type OpenedMember,
} from '../../../node/src/store/server/index.ts';
import { dataPaths, type ServerConfig } from '../../../node/src/store/server-flags/index.ts';
import {
  NotRebuiltError,
  markerPath,
  type DataCheckHooks,
} from '../../../node/src/store/integrity/index.ts';
import type { DurableState, MemberObserver, StopReason } from '../checks/observer.ts';
import type { SimDisk } from '../disk/sim-disk.ts';
import type { Scenario } from '../scenario.ts';
import { ProcessClock, type MachineClock } from '../world/clock.ts';
import type { Network } from '../world/network.ts';
import type { SimRandom } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { Directory, Endpoint } from './directory.ts';
import { gatedDisk } from './gated-disk.ts';
import { simAsker } from './peer-asker.ts';
import { SimTransport } from './peer-transport.ts';
import { watchMember } from './spy.ts';

/** Small, so that segments are constantly rotated, preallocated and purged. */
const WAL_SEGMENT_BYTES = 64 * 1024;

/** The exit reason when a member stops to install a copy of a peer's database. */
export const QUARANTINED = 'stopped for a rebuild';
/** Part of the exit reason when a damaged database stops a member. */
export const DAMAGED = 'stopped by damage';

export interface ProcessParts {
  readonly host: string;
  readonly incarnation: number;
  readonly config: ServerConfig;
  /** The version that the member reports. */
  readonly version: string;
  readonly disk: SimDisk;
  readonly machine: MachineClock;
  readonly random: SimRandom;
  readonly scheduler: Scheduler;
  readonly network: Network;
  readonly directory: Directory;
  readonly observer: MemberObserver;
  readonly logger: Logger;
  readonly checkpointFromBytes?: number | undefined;
  readonly limits?: Scenario['limits'];
  interruptsSnapshots(): boolean;
  /** Whether a fault has changed a value in this member's database, or in any member's. */
  isRotten(): boolean;
  isAnyRotten(): boolean;
  /** Whether a fault has given the member a reason to rebuild its database. */
  isDamaged(): boolean;
  /** Runs first, as `finishRestore` does in cli/server-command.ts. */
  readonly beforeOpening?: ((world: World) => Promise<unknown>) | undefined;
  /** As `StartExtras.beforeServing`. */
  readonly beforeServing?: (() => Promise<void>) | undefined;
  onOpened(process: SimProcess, member: Member): void;
  /** Called once when the process exits, except through `end`. */
  onEnd(how: StopReason, reason: string): void;
}

export class SimProcess implements Endpoint {
  readonly host: string;
  readonly incarnation: number;
  readonly clock: ProcessClock;
  clusterId = 0n;
  transport: SimTransport | undefined;
  router: Router | undefined;
  failover: Failover | undefined;
  questions: readonly PeerEndpoint[] = [];
  isServing = false;
  durable: DurableState | undefined;
  archiving: BackgroundTasks['archiving'] | undefined;
  /** The RPC handlers by path. */
  methods: ReadonlyMap<string, Registration> = new Map();
  /** The check that runs before every call. */
  guard: (call: CallContext) => EtcdError | undefined = () => undefined;
  private readonly parts: ProcessParts;
  private readonly mount: { readonly disk: World['disk']; end(): void };
  private opened: OpenedMember | undefined;
  private duties: BackgroundTasks | undefined;

  constructor(parts: ProcessParts) {
    this.parts = parts;
    this.host = parts.host;
    this.incarnation = parts.incarnation;
    this.clock = new ProcessClock(parts.machine, parts.scheduler, (error) => this.fail(error));
    this.mount = parts.disk.mount();
    this.clock.soon(() => void this.start().catch((error: unknown) => this.fail(error)));
  }

  /** The real member; undefined while it is opening its data. */
  get member(): Member | undefined {
    return this.opened?.member;
  }

  get boot(): OpenedMember['boot'] | undefined {
    return this.opened?.boot;
  }

  get integrity(): BackgroundTasks['integrity'] {
    return this.duties?.integrity;
  }

  /** Kills the process. */
  end(isPowered = true): void {
    if (isPowered) this.transport?.exited();
    this.clock.end();
    this.mount.end();
    this.transport = undefined;
    this.isServing = false;
  }

  /** As on SIGTERM. */
  async stop(how: StopReason = 'stop', reason = 'stopped'): Promise<void> {
    this.isServing = false;
    this.duties?.stop();
    await this.opened?.member.stop();
    this.finish(how, reason);
  }

  private async start(): Promise<void> {
    const { config, network, directory, host, logger, observer, incarnation } = this.parts;
    const { clock } = this;
    const world: World = {
      clock,
      random: this.parts.random,
      disk: gatedDisk(this.mount.disk, clock),
    };
    if (this.parts.beforeOpening !== undefined) await this.parts.beforeOpening(world);
    const asker = simAsker({ host, clock, network, directory });
    const calls = new PeerCalls(asker, 5_000 + 2 * config.electionTimeoutMs);
    const { largeDatabaseBytes, ...raftLimits } = this.parts.limits ?? {};
    const options: Parameters<typeof openMember>[0] = {
      config,
      world,
      logger,
      calls,
      bootstrapPlan: undefined,
      onWalSync() {},
      onRebuilt: () => {
        if (!this.parts.isDamaged()) this.fail('an intact database was replaced');
      },
      walSegmentBytes: WAL_SEGMENT_BYTES,
      checkpointFromBytes: this.parts.checkpointFromBytes,
      raftLimits,
      end: {
        onFatal: (error) => this.fail(error),
        onRemoved: () => this.finish('stop', 'removed from the cluster'),
      },
    };
    const opened = await openMember(options);
    const { member, boot } = opened;
    this.opened = opened;
    // Every second member yields after each step of a multi-key operation. All members must still
    // reach the same state.
    if (/[13579]$/.test(host)) member.state.pace = { largeKeys: 0, sliceMs: 0 };
    if (largeDatabaseBytes !== undefined) member.catchUp.largeDatabaseBytes = largeDatabaseBytes;
    this.clusterId = boot.clusterId;
    const spy = watchMember({ member, boot, host, incarnation, observer });
    observer.started(host, incarnation, member.localId, spy.durable.term);
    this.durable = spy.durable;
    this.parts.onOpened(this, member);
    const duties = new BackgroundTasks(member, boot, calls, this.dataCheckHooks());
    this.duties = duties;
    this.archiving = duties.archiving;
    this.questions = [...peerEndpoints(member, this.parts.version), ...duties.endpoints];
    await duties.checkBeforeServing();
    const router = this.connect(opened, calls, spy.sent);
    this.serve(opened, calls, new Failover(member));
    member.start(router);
    duties.start();
    await publish(
      member,
      () => config.advertiseClientUrls,
      () => clock.hasEnded,
    );
    if (this.parts.beforeServing !== undefined) await this.parts.beforeServing();
    this.isServing = !clock.hasEnded;
  }

  private connect(
    { member, boot }: OpenedMember,
    calls: PeerCalls,
    sent: ReturnType<typeof watchMember>['sent'],
  ): Router {
    this.transport = new SimTransport({
      ...this.parts,
      clock: this.clock,
      member,
      clusterId: boot.clusterId,
      linkTimeoutMs: member.config.raftReadTimeoutMs,
      saveDatabase: (index, database) => member.snapshots.receive(index, database),
      received: (message, from, lane) => router.receive([message], from, lane),
      receivedPart: (from) => router.receivePart(from),
      peerDown: (id) => router.peerDown(id),
      selfRemoved: () => this.finish('stop', 'told that it was removed from the cluster'),
    });
    const endpoints = peerEndpoints(member, this.parts.version);
    const router = newRouter({ member, calls, endpoints, direct: this.transport });
    const send = router.send.bind(router);
    const sendSnapshot = router.sendSnapshot.bind(router);
    router.send = (messages) => {
      for (const message of messages) if (!isPacket(message)) sent(message);
      send(messages);
    };
    router.sendSnapshot = (snapshot) => {
      sent(snapshot.message);
      return sendSnapshot(snapshot);
    };
    return (this.router = router);
  }

  private serve({ member }: OpenedMember, calls: PeerCalls, failover: Failover): void {
    this.failover = failover;
    const health = new HealthStatus(member.config.featureGates.stopGrpcServiceOnDefrag);
    const leases = new LeaseForwarder(member, calls);
    // No user has a password here, so no real thread is started.
    const passwords = new Passwords(member.config.bcryptCost);
    const services = clientServices({ member, leases, health, passwords, failover });
    services.push(healthService(health));
    if (this.archiving !== undefined) services.push(archiveService(member, this.archiving, calls));
    const guard = learnerGuard(member);
    const checkRole = (call: CallContext): undefined => {
      const rejection = guard(call);
      if (rejection !== undefined) throw rejection;
    };
    const guarded = (one: Registration) => failover.intercept(interceptMethod(one, checkRole));
    this.methods = new Map(services.flat().map((one) => [one.path, guarded(one)]));
    this.guard = () => (this.parts.isRotten() ? new EtcdError('Stopped') : undefined);
  }

  private dataCheckHooks(): DataCheckHooks {
    return {
      onCopyReady: () => void this.stop('fatal', QUARANTINED),
      onNoMajority: (reason) => {
        if (!this.parts.isAnyRotten()) this.fail(reason);
      },
      onFatal: (error) => this.fail(error),
    };
  }

  private fail(error: unknown): void {
    const { config, disk } = this.parts;
    const isDamage = error instanceof DataLossError || error instanceof NotRebuiltError;
    if (isDamage && config.dataCheck && !this.clock.hasEnded) {
      // As cli/server-command.ts does.
      if (error instanceof DataLossError)
        disk.setContent(markerPath(dataPaths(config), 'unreadable'), new Uint8Array(0));
      return this.finish('fatal', `${DAMAGED}: ${error.message}`);
    }
    this.finish('fatal', error instanceof Error ? (error.stack ?? error.message) : String(error));
  }

  private finish(how: StopReason, reason: string): void {
    if (this.clock.hasEnded) return;
    this.end();
    this.parts.onEnd(how, reason);
  }
}

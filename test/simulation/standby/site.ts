// One site: three machines, their network, an archiver, a bucket and the record of the cluster's role.
import {
  NEW_PRIMARY,
  NEW_STANDBY,
  type StandbyState,
} from '../../../node/src/operations/standby-state/index.ts';
import { agreedToken } from '../../../node/src/foundation/wire/standby-progress.ts';
import { hexFromBytes, type Logger } from '../../../node/src/foundation/base/index.ts';
import type { SealingKey } from '../../../node/src/operations/backup/encryption.ts';
import { BackupError, type Destination } from '../../../node/src/operations/backup/index.ts';
import type { StandbySettings } from '../../../node/src/operations/standby/role.ts';
import { ArchiverHost } from '../archive/archiver-host.ts';
import { SimBucket, within } from '../archive/bucket.ts';
import type { MemberObserver } from '../checks/observer.ts';
import { SimClient } from '../clients/index.ts';
import { peerUrlOf } from '../cluster/directory.ts';
import { SimCluster } from '../cluster/sim-cluster.ts';
import { scenarioOf } from '../faults/profiles.ts';
import { MachineClock, type ProcessClock } from '../world/clock.ts';
import { Network } from '../world/network.ts';
import type { SimRandom } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';
import { Trace } from '../world/trace.ts';
import { Pod } from './pod.ts';

const HOUR_MS = 3_600_000;
const FLAGS = { 'heartbeat-interval': '200', 'election-timeout': '1000', 'data-check': 'true' };
const nothing = (): void => {};
/** Raft's own invariants are checked by the other simulations. */
export const UNOBSERVED: MemberObserver = {
  started: nothing,
  stopped: nothing,
  becameLeader: nothing,
  voted: nothing,
  sent: nothing,
  applied: nothing,
  installed: nothing,
  restored: nothing,
};

export interface Surroundings {
  readonly scheduler: Scheduler;
  readonly random: SimRandom;
  readonly key: SealingKey | undefined;
  readonly isImmutable: boolean;
  /** A new object stays out of listings for up to this long. */
  readonly listingDelayMs: number;
  /** Whether a site may write to another's bucket. */
  readonly mayWriteToSource: boolean;
  /** All clusters have the same name. */
  readonly hasEqualNames: boolean;
  readonly log: (line: string) => void;
  readonly violated: (text: string) => void;
}

export class SimSite {
  readonly name: string;
  readonly clusterName: string;
  readonly around: Surroundings;
  readonly cluster: SimCluster;
  readonly bucket: SimBucket;
  readonly archiver: ArchiverHost;
  readonly client: SimClient;
  readonly pods: readonly Pod[];
  installationId: string;
  state: StandbyState;
  /** Raised by each change of the role, as in the cluster state ConfigMap. */
  generation = 0;
  from: SimSite | undefined;
  promote: StandbySettings['promote'] = 'none';
  discardSuccessor = '';
  requestId: string | undefined;
  /** Why the last forced promotion was refused. */
  refusal = '';
  /** It reaches no other site's bucket, and no other site reaches its own. */
  isCutOff = false;
  /** One in so many requests for the record fails, before or after it has taken effect. */
  recordFaultOneIn = 0;
  onRoleChange: (state: StandbyState) => void = nothing;
  private readonly random: SimRandom;
  private readonly archive = {
    intervalMs: 1_000,
    windowMs: 0,
    baseIntervalMs: 24 * HOUR_MS,
    holdMs: HOUR_MS,
    baseEntries: 150,
    mergeCount: 6,
    stepDownFor: undefined as string | undefined,
  };

  /** @param original the site whose name and bucket this one uses, as a careless copy does */
  constructor(name: string, around: Surroundings, from?: SimSite, original?: SimSite) {
    const { scheduler, key, log, violated } = around;
    const random = around.random.fork(name);
    this.name = name;
    this.clusterName = original?.clusterName ?? (around.hasEqualNames ? 'store' : name);
    this.installationId = hexFromBytes(random.bytes(8));
    this.around = around;
    this.random = random;
    this.from = from;
    this.state = from ? NEW_STANDBY : NEW_PRIMARY;
    const flags = [FLAGS, FLAGS, FLAGS];
    const scenario = { ...scenarioOf(1, 'calm'), members: 3, spareHosts: 0, flags, versions: [] };
    const network = new Network(scheduler, random.fork('network'), () => scenario.network);
    const common = { scheduler, network, random, trace: new Trace() };
    this.cluster = new SimCluster({
      ...common,
      scenario,
      observer: UNOBSERVED,
      onEnd: (host, how, reason) => how === 'stop' || violated(`${name}/${host.name}: ${reason}`),
    });
    const machine = new MachineClock(scheduler, 0, 0);
    this.bucket =
      original?.bucket ??
      new SimBucket(scheduler, random.fork('bucket'), () => machine.wallMs(), nothing);
    if (around.isImmutable) this.bucket.store.lockMs = 24 * HOUR_MS;
    const unexpected = (_host: string, path: string, error: unknown) =>
      violated(`${path}: ${String(error)}`);
    const reach = { ...common, cluster: this.cluster, unexpected };
    this.client = new SimClient({ ...reach, name: 'client' });
    this.archiver = new ArchiverHost({
      ...reach,
      name: 'archiver',
      random: random.fork('archiver'),
      bucket: this.bucket,
      clusterName: this.clusterName,
      key,
      settings: this.archive,
      note: (line) => log(`${name}/archiver: ${line}`),
      onReport: nothing,
    });
    this.pods = this.cluster.hosts.map(
      (host) => new Pod(this, host, random.fork(`pod ${host.name}`)),
    );
  }

  get settings(): StandbySettings {
    const members = this.cluster.hosts.map(({ name }) => [name, peerUrlOf(name)] as const);
    const { promote, discardSuccessor, requestId } = this;
    return { promote, discardSuccessor, requestId, members: Object.fromEntries(members) };
  }

  /** As `status` shows it. */
  get token(): string {
    return agreedToken(
      this.pods.map(({ progress }) => progress?.token),
      this.pods.length,
    );
  }

  /** Loses everything but the bucket and the settings, and starts again as a standby. */
  reinstall(): void {
    this.kill();
    for (const { host } of this.pods) host.disk.wipe();
    this.installationId = hexFromBytes(this.random.bytes(8));
    this.record(NEW_STANDBY);
    this.start();
  }

  start(): void {
    for (const pod of this.pods) pod.start();
    this.archiver.start();
  }

  kill(): void {
    for (const pod of this.pods) pod.kill('power');
    this.archiver.kill();
  }

  /** The archiver restarts with the new setting. */
  stepDownFor(token: string | undefined): void {
    this.archive.stepDownFor = token;
    this.archiver.kill();
    this.archiver.start();
  }

  loggerOf(host: string): Logger {
    const warn: Logger['warn'] = (message, fields) =>
      this.around.log(`${this.name}/${host}: ${message} ${JSON.stringify(fields ?? '')}`);
    return { debug: nothing, info: nothing, warn, error: warn };
  }

  /** One request to the store that holds the record and the settings. */
  request<T>(clock: ProcessClock, work: () => T): Promise<T> {
    const { scheduler } = this.around;
    const travel = async (): Promise<void> => {
      await scheduler.pause(this.random.between(1, 60));
      if (this.random.onceIn(this.recordFaultOneIn)) throw new Error('the record is unreachable');
    };
    const result = travel().then(work);
    return within(
      clock,
      result.then((value) => travel().then(() => value)),
    );
  }

  record(state: StandbyState): void {
    const hasChanged = state.role !== this.state.role;
    this.state = structuredClone(state);
    if (!hasChanged) return;
    this.generation++;
    this.around.log(`${this.name} is now a ${state.role}`);
    this.onRoleChange(state);
  }

  /** The bucket as another site's process sees it. */
  bucketFor(reader: SimSite, clock: ProcessClock): Destination {
    const { listingDelayMs, mayWriteToSource } = this.around;
    const inner = this.bucket.connect(clock);
    // A lost site does not reject requests. They get no response.
    const reach = <T>(send: () => Promise<T>): Promise<T> =>
      this.isCutOff || reader.isCutOff
        ? new Promise((_, reject) =>
            clock.after(20_000, () => reject(new BackupError('Destination', 'timeout'))),
          )
        : send();
    const isListed = ({ name, modifiedAtMs }: { name: string; modifiedAtMs: number }): boolean =>
      clock.wallMs() - modifiedAtMs >= this.random.fork(name).below(listingDelayMs) - 2_000;
    return {
      ...inner,
      openListing() {
        const listing = inner.openListing();
        return async (after, limit) =>
          (await reach(() => listing(after, 1e6))).filter(isListed).slice(0, limit);
      },
      get: (name) => reach(() => inner.get(name)),
      put: (name, content) => {
        if (!name.startsWith('promotion-')) this.around.violated(`${reader.name} wrote ${name}`);
        if (!mayWriteToSource)
          return Promise.reject(new BackupError('Destination', 'access denied'));
        return reach(() => inner.put(name, content));
      },
      remove: (name) => Promise.resolve(this.around.violated(`${reader.name} deleted ${name}`)),
    };
  }
}

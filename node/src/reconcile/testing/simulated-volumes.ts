// A StatefulSet with its claims and members, whose controllers act late and in any order, and whose
// nodes fail. It checks the promises of a volume replacement after every change.
import {
  CONFIG_MAPS,
  PERSISTENT_VOLUME_CLAIMS as CLAIMS,
  PODS,
  SERVICES,
  SPARE_ORDINAL,
  STATEFUL_SETS,
  isRetiring,
  type KitFile,
  type PersistentVolumeClaim as Claim,
  type Pod,
  type PodReport,
} from '../../kubernetes/index.ts';
import { claimName, podName } from '../names.ts';
import { isOutdated } from '../volumes/claims.ts';
import { MemoryApi } from './memory-api.ts';

/** No volume of this class is ever provisioned. */
export const MISSING_CLASS = 'missing';
const PROTECTION = 'kubernetes.io/pvc-protection';
const TEMPLATE = { storageClassName: 'first', resources: { requests: { storage: '8Gi' } } };

/** What a volume holds. Only a voter's has every entry. */
type Data = 'learner' | 'voter' | 'left';

export class SimulatedVolumes {
  readonly api = new MemoryApi();
  readonly voters = new Set<number>();
  /** The ordinals whose node is down. */
  readonly down = new Set<number>();
  /** Invariant violations. Must stay empty. */
  readonly broken: string[] = [];
  /** The claims with data that were deleted, by name. */
  readonly deleted: string[] = [];
  fewestVoters = Infinity;
  hasFaults = false;
  kit: KitFile;
  private readonly deletedUids = new Set<string>();
  private learner: number | undefined;
  /** By the claim's UID. */
  private readonly data = new Map<string, Data>();
  /** What each waiting pod has seen of its blank claim, by the pod's UID. */
  private readonly seen = new Map<string, PodReport['blankClaim']>();
  private readonly random: () => number;

  constructor(kit: KitFile, random: () => number) {
    this.kit = kit;
    this.random = random;
    this.configure(kit);
    this.api.put(SERVICES, { metadata: { name: 'binnacle-headless' } });
    this.api.finalizers = { persistentvolumeclaims: [PROTECTION], pods: ['kubelet'] };
    for (let ordinal = 0; ordinal < kit.members; ordinal++) {
      this.runController(ordinal);
      this.provision(ordinal);
      this.data.set(this.uidOf(ordinal), 'voter');
      this.voters.add(ordinal);
    }
    this.api.onWrite = () => this.check();
  }

  configure(kit: KitFile): void {
    const { name, members: replicas } = kit;
    this.kit = kit;
    this.api.put(CONFIG_MAPS, {
      metadata: { name: `${name}-config` },
      data: { 'kit.json': JSON.stringify(kit) },
    });
    const volumeClaimTemplates = [{ metadata: {}, spec: TEMPLATE }];
    this.api.put(STATEFUL_SETS, {
      metadata: { name },
      spec: { replicas, serviceName: 'binnacle-headless', template: {}, volumeClaimTemplates },
      status: { currentRevision: 'r', updateRevision: 'r' },
    });
  }

  claim(ordinal: number): Claim | undefined {
    return this.api.peek(CLAIMS, claimName(this.kit, ordinal));
  }

  pod(ordinal: number): Pod | undefined {
    return this.api.peek(PODS, podName(this.kit, ordinal));
  }

  /** Lets some of the controllers and members take a step. */
  advance(steps: number): void {
    const ordinals = [...Array.from({ length: this.kit.members }, (_, i) => i), SPARE_ORDINAL];
    const actors = [
      (ordinal: number) => this.runController(ordinal),
      (ordinal: number) => this.provision(ordinal),
      (ordinal: number) => this.release(ordinal),
      (ordinal: number) => this.runPod(ordinal),
      (ordinal: number) => this.failOrReturn(ordinal),
    ];
    const pick = <T>(all: readonly T[]): T => all[Math.floor(this.random() * all.length)]!;
    for (let step = 0; step < steps; step++) {
      pick(actors)(pick(ordinals));
      this.check();
    }
  }

  /** Simulates /probe/member. A pod's address is its ordinal. */
  query(address: string): Promise<PodReport> {
    // The job's view is outdated by the time it acts.
    this.advance(2);
    const ordinal = Number(address);
    if (!this.runs(ordinal)) return Promise.reject(new Error('connection refused'));
    const blankClaim = this.seen.get(this.pod(ordinal)?.metadata.uid ?? '') ?? null;
    if (!this.voters.has(ordinal) || !this.hasQuorum)
      return Promise.resolve({ problem: 'not ready', blankClaim, cluster: null });
    const voters = [...this.voters];
    const learners = this.learner === undefined ? [] : [this.learner];
    const impaired = voters.filter((one) => !this.runs(one));
    const cluster = { voters, learners, impaired, databaseBytes: 2 ** 30 };
    return Promise.resolve({ problem: null, blankClaim: null, cluster });
  }

  private uidOf(ordinal: number): string {
    return this.claim(ordinal)?.metadata.uid ?? '';
  }

  private runs(ordinal: number): boolean {
    return this.pod(ordinal)?.status?.podIP !== undefined && !this.down.has(ordinal);
  }

  private get hasQuorum(): boolean {
    return [...this.voters].filter((one) => this.runs(one)).length > this.voters.size / 2;
  }

  private runController(ordinal: number): void {
    if (ordinal === SPARE_ORDINAL || this.pod(ordinal)?.status !== undefined) return;
    const claim =
      this.claim(ordinal) ??
      this.api.add(CLAIMS, { metadata: { name: claimName(this.kit, ordinal) }, spec: TEMPLATE });
    if (claim.metadata.deletionTimestamp !== undefined || this.pod(ordinal) !== undefined) return;
    const labels = { 'controller-revision-hash': 'r' };
    this.api.add(PODS, { metadata: { name: podName(this.kit, ordinal), labels } });
  }

  /** Binds the claim, and starts the pod. */
  private provision(ordinal: number): void {
    const [claim, pod] = [this.claim(ordinal), this.pod(ordinal)];
    if (claim === undefined || pod === undefined || pod.status !== undefined) return;
    const isDeleted =
      (claim.metadata.deletionTimestamp ?? pod.metadata.deletionTimestamp) !== undefined;
    if (isDeleted || claim.spec?.storageClassName === MISSING_CLASS) return;
    if (claim.status?.phase !== 'Bound')
      this.api.put(CLAIMS, { ...claim, status: { phase: 'Bound' } });
    this.api.put(PODS, { ...pod, status: { podIP: `${ordinal}` } });
  }

  private release(ordinal: number): void {
    const claim = this.claim(ordinal);
    if (claim?.metadata.deletionTimestamp === undefined || this.pod(ordinal)?.status) return;
    const finalizers = claim.metadata.finalizers?.filter((one) => one !== PROTECTION) ?? [];
    this.api.put(CLAIMS, { ...claim, metadata: { ...claim.metadata, finalizers } });
  }

  /** Follows pod/decide.ts and pod/shutdown.ts. */
  private runPod(ordinal: number): void {
    const [claim, pod] = [this.claim(ordinal), this.pod(ordinal)];
    if (pod === undefined || this.down.has(ordinal)) return;
    const { uid = '', name = '', deletionTimestamp } = pod.metadata;
    if (deletionTimestamp !== undefined) {
      const leaves = ordinal === SPARE_ORDINAL || (claim !== undefined && isRetiring(claim));
      // It may be killed before it has left.
      if (leaves && this.runs(ordinal) && this.random() < 0.8) this.remove(ordinal);
      return this.api.remove(PODS, name);
    }
    if (claim === undefined || !this.runs(ordinal) || this.voters.has(ordinal)) return;
    if (this.learner === ordinal && this.data.get(this.uidOf(ordinal)) === 'learner') {
      if (!this.hasQuorum) return;
      this.voters.add(ordinal);
      this.learner = undefined;
      return void this.data.set(this.uidOf(ordinal), 'voter');
    }
    const isBlank = !this.data.has(this.uidOf(ordinal));
    const isHeld = isRetiring(claim) || (isBlank && isOutdated(claim, this.kit));
    const joins = !isHeld && this.hasQuorum && (this.learner ?? ordinal) === ordinal;
    this.seen.set(
      uid,
      isBlank && !joins ? { uid: this.uidOf(ordinal), isRetiring: isRetiring(claim) } : null,
    );
    if (!joins) return;
    this.learner = ordinal;
    this.data.set(this.uidOf(ordinal), 'learner');
  }

  private remove(ordinal: number): void {
    if (this.learner === ordinal) this.learner = undefined;
    const others = [...this.voters].filter((one) => one !== ordinal);
    const keepsQuorum = others.filter((one) => this.runs(one)).length > others.length / 2;
    if (!this.hasQuorum || !keepsQuorum || !this.voters.delete(ordinal)) return;
    if (this.runs(ordinal)) this.data.set(this.uidOf(ordinal), 'left');
  }

  private failOrReturn(ordinal: number): void {
    // The leader removes a dead learner, and the temporary member when it is unreachable.
    const isRemovable = ordinal === SPARE_ORDINAL || ordinal === this.learner;
    if (isRemovable && !this.runs(ordinal)) this.remove(ordinal);
    if (this.down.has(ordinal)) {
      if (!this.hasFaults || this.random() < 0.05) this.down.delete(ordinal);
    } else if (this.hasFaults && this.random() < 0.01) this.down.add(ordinal);
  }

  private check(): void {
    const { members } = this.kit;
    this.fewestVoters = Math.min(this.fewestVoters, this.voters.size);
    const claims = this.api.all(CLAIMS);
    const complete = claims.filter(
      ({ metadata }) =>
        !metadata.deletionTimestamp && this.data.get(metadata.uid ?? '') === 'voter',
    );
    for (const { metadata } of claims) {
      const { uid = '', name = '', deletionTimestamp } = metadata;
      if (deletionTimestamp === undefined || !this.data.has(uid) || this.deletedUids.has(uid))
        continue;
      this.deletedUids.add(uid);
      this.deleted.push(name);
      if (complete.length < members)
        this.broken.push(`${name} was deleted with only ${complete.length} other complete copies`);
    }
  }
}

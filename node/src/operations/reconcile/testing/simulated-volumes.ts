// The members of a simulated StatefulSet. They and the controllers act late and in any order, and
// their nodes fail. The promises of a volume replacement are checked after every change.
import {
  CONFIG_MAPS,
  PERSISTENT_VOLUME_CLAIMS as CLAIMS,
  PODS,
  SPARE_ORDINAL,
  isRetiring,
  placeholderRecord,
  recordData,
  revisionOf,
  storageGenerationOf,
  type Pod,
  type PodReport,
} from '../../kubernetes/index.ts';
import { SimulatedStatefulSet, type Settings } from './simulated-stateful-set.ts';

/** It never starts. */
export const BROKEN_IMAGE = 'broken';
const ORDINALS = [0, 1, 2, 3, 4, SPARE_ORDINAL];

/** What a volume holds. Only a voter's has every entry. */
type Data = 'learner' | 'voter' | 'left';

export class SimulatedVolumes extends SimulatedStatefulSet {
  readonly voters = new Set<number>();
  /** The ordinals whose node is down. */
  readonly down = new Set<number>();
  /** Invariant violations. Must stay empty. */
  readonly broken: string[] = [];
  /** The claims with data that were deleted, by name. */
  readonly deleted: string[] = [];
  fewestVotes = Infinity;
  hasFaults = false;
  /**
   * The UIDs of the claims that have the last acknowledged write, and of those with data that was
   * set aside.
   */
  private newest: string[] = [];
  private setAside: string[] = [];
  private generation = 0;
  /** The most voters since the last scale-down. Members that never joined have no copy to keep. */
  private joined = 0;
  private readonly deletedUids = new Set<string>();
  private learner: number | undefined;
  /** By the claim's UID. */
  private readonly data = new Map<string, Data>();
  /** What each waiting pod has seen of its blank claim, by the pod's UID. */
  private readonly seen = new Map<string, PodReport['blankClaim']>();
  private readonly random: () => number;

  constructor(settings: Settings, random: () => number) {
    super();
    this.random = random;
    this.deploy(settings);
    this.restore([]);
    for (const ordinal of this.ordinals) {
      this.runController(ordinal);
      this.schedule(ordinal);
      this.data.set(this.uidOf(ordinal), 'voter');
      this.voters.add(ordinal);
      this.runPod(ordinal);
    }
    this.api.onWrite = () => {
      this.check();
      // The controller can be faster than the reconciler's next request.
      if (this.random() < 0.1) for (const ordinal of this.ordinals) this.runController(ordinal);
    };
  }

  /** @param ordinals the members that keep their previous data */
  restore(ordinals: readonly number[]): void {
    const record = { ...placeholderRecord(undefined, '', new Date(0)), placeholderGeneration: 0 };
    const data = recordData({ ...record, generation: ++this.generation });
    this.api.put(CONFIG_MAPS, { metadata: { name: 'binnacle-cluster' }, data });
    this.setAside = ordinals.map((ordinal) => this.uidOf(ordinal));
  }

  /** Members that a scale-down stops leave first. */
  removeSurplus(): void {
    for (const ordinal of ORDINALS.slice(this.kit.members, -1)) this.remove(ordinal);
  }

  /** Lets some of the controllers and members take a step. */
  advance(steps: number): void {
    const actors = [
      (ordinal: number) => this.runController(ordinal),
      (ordinal: number) => this.schedule(ordinal),
      (ordinal: number) => this.releaseClaim(ordinal),
      (ordinal: number) => this.runPod(ordinal),
      (ordinal: number) => this.failOrReturn(ordinal),
      () => this.runTrial(),
    ];
    const pick = <T>(all: readonly T[]): T => all[Math.floor(this.random() * all.length)]!;
    for (let step = 0; step < steps; step++) {
      pick(actors)(pick(ORDINALS));
      const votes = [...this.voters].filter((one) => this.runs(one));
      this.joined = Math.min(this.kit.members, Math.max(this.joined, this.voters.size));
      this.fewestVotes = Math.min(this.fewestVotes, votes.length);
      if (votes.length > this.voters.size / 2) this.newest = votes.map((one) => this.uidOf(one));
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
    const hasOldData = this.setAside.includes(this.uidOf(ordinal));
    return Promise.resolve({ problem: null, blankClaim: null, cluster, hasOldData });
  }

  votes(ordinal: number): boolean {
    return this.voters.has(ordinal) && this.runs(ordinal);
  }

  private has(ordinal: number, image: string): boolean {
    return revisionOf(this.pod(ordinal)!)?.startsWith(image) === true;
  }

  /** The temporary member is surplus too, unless the cluster is stopped. */
  private isSurplus(ordinal: number): boolean {
    return ordinal >= (this.set.spec?.replicas || Infinity);
  }

  private uidOf(ordinal: number): string {
    return this.claim(ordinal)?.metadata.uid ?? '';
  }

  private runs(ordinal: number): boolean {
    return this.pod(ordinal)?.status?.podIP !== undefined && !this.down.has(ordinal);
  }

  get hasQuorum(): boolean {
    return [...this.voters].filter((one) => this.runs(one)).length > this.voters.size / 2;
  }

  private runTrial(): void {
    const pod = this.api.peek(PODS, 'binnacle-trial');
    if (pod === undefined || this.random() < 0.7) return;
    const state = revisionOf(pod)?.startsWith(BROKEN_IMAGE)
      ? { waiting: { reason: 'ErrImagePull', message: 'not found' } }
      : { terminated: { exitCode: 0 } };
    this.updatePod({ ...pod, status: { containerStatuses: [{ name: 'binnacle', state }] } });
  }

  /** Follows pod/decide.ts and pod/shutdown.ts. */
  private runPod(ordinal: number): void {
    const claim = this.claim(ordinal);
    const pod = this.pod(ordinal);
    if (pod === undefined || this.down.has(ordinal)) return;
    const { uid = '', name = '', deletionTimestamp } = pod.metadata;
    if (deletionTimestamp !== undefined) {
      const isMoving = claim !== undefined && isRetiring(claim) && this.ordinals.length > 0;
      const leaves = this.isSurplus(ordinal) || isMoving;
      // It may be killed before it has left.
      if (leaves && this.runs(ordinal) && this.random() < 0.8) this.remove(ordinal);
      return this.api.remove(PODS, name);
    }
    if (!claim || pod.spec?.nodeName === undefined || this.has(ordinal, BROKEN_IMAGE)) return;
    const ready = this.voters.has(ordinal) && this.hasQuorum;
    this.updatePod({ ...pod, status: this.statusOf(pod, `${ordinal}`, ready) });
    if (this.voters.has(ordinal) || (ordinal >= this.ordinals.length && ordinal !== SPARE_ORDINAL))
      return;
    if (this.learner === ordinal && this.data.get(this.uidOf(ordinal)) === 'learner') {
      if (!this.hasQuorum) return;
      this.voters.add(ordinal);
      this.learner = undefined;
      return void this.data.set(this.uidOf(ordinal), 'voter');
    }
    const isBlank = !this.data.has(this.uidOf(ordinal));
    const isHeld =
      isRetiring(claim) || (isBlank && storageGenerationOf(claim) < storageGenerationOf(this.set));
    const joins = !isHeld && this.hasQuorum && (this.learner ?? ordinal) === ordinal;
    this.seen.set(
      uid,
      isBlank && !joins ? { uid: this.uidOf(ordinal), isRetiring: isRetiring(claim) } : null,
    );
    if (!joins) return;
    this.learner = ordinal;
    this.data.set(this.uidOf(ordinal), 'learner');
  }

  /** A pod without an address does not run. */
  protected statusOf(_: Pod, podIP: string, ready: boolean): NonNullable<Pod['status']> {
    return {
      podIP,
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
      containerStatuses: [{ name: 'binnacle', ready, restartCount: 0, state: { running: {} } }],
    };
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
    const isRemovable = this.isSurplus(ordinal) || ordinal === this.learner;
    if (isRemovable && !this.runs(ordinal)) this.remove(ordinal);
    if (this.down.has(ordinal)) {
      if (!this.hasFaults || this.random() < 0.05) this.down.delete(ordinal);
      return;
    }
    const happens = () => this.hasFaults && this.random() < 0.01;
    if (happens()) return void this.down.add(ordinal);
    if (happens()) this.deletePod(ordinal);
  }

  private check(): void {
    const members = Math.min(this.ordinals.length, this.joined);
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
      if (!complete.some((one) => this.newest.includes(one.metadata.uid ?? '')))
        this.broken.push(`${name} had the newest data`);
      if (complete.length < members)
        this.broken.push(`${name} was deleted with only ${complete.length} other complete copies`);
    }
  }
}

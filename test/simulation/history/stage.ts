// The cluster of a `history` run, with a writer, a supervisor that restarts processes, and the
// actions that the plot takes.
import { bytesFromLatin1, messageOf } from '../../../node/src/foundation/base/index.ts';
import type { Member } from '../../../node/src/store/server/index.ts';
import { CompactionRequest, PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { peerUrlOf } from '../cluster/directory.ts';
import type { Host } from '../cluster/host.ts';
import { SimCluster } from '../cluster/sim-cluster.ts';
import type { Scenario } from '../scenario.ts';
import { Network } from '../world/network.ts';
import type { SimRandom } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { Trace } from '../world/trace.ts';
import { Ledger } from './ledger.ts';
import { damagePages, type Loss } from './losses.ts';

const WRITE_MS = 100;
const INSPECT_MS = 500;
const RESTART_MS = 2_000;
const CHANGE_MS = 3_000;
const DIVERGED = "contradicts the cluster's history";
const NOT_REBUILT = 'the database is damaged';
/** A new member exits if it reaches no peer, or one with another member list. */
const CANNOT_JOIN = /error validating peerURLs|cannot fetch cluster info/;

export class Stage {
  readonly cluster: SimCluster;
  readonly network: Network;
  readonly scheduler: Scheduler;
  readonly ledger: Ledger;
  readonly diverged = new Set<Host>();
  readonly losses = new Map<Host, Loss>();
  readonly counts: Record<string, number> = {};
  requests = 0;
  isWriting = true;
  private readonly trace: Trace;
  private readonly random: SimRandom;
  private readonly violated: (check: string, text: string) => void;
  private readonly likeEtcd: readonly Host[];
  private readonly lastMembers = new Map<Host, Member>();
  private readonly stopped = new Set<Host>();

  constructor(
    scenario: Scenario,
    world: { scheduler: Scheduler; trace: Trace; random: SimRandom },
    violated: (check: string, text: string) => void,
  ) {
    const { scheduler, trace, random } = world;
    this.scheduler = scheduler;
    this.trace = trace;
    this.random = random.fork('stage');
    this.violated = violated;
    this.network = new Network(scheduler, random.fork('network'), () => scenario.network);
    this.ledger = new Ledger({
      hosts: () => this.cluster.hosts,
      nowMs: () => scheduler.nowMs,
      isLikeEtcd: (host) => this.likeEtcd.includes(host),
      violated,
    });
    this.cluster = new SimCluster({
      scenario,
      scheduler,
      trace,
      network: this.network,
      observer: this.ledger,
      random: random.fork('machines'),
      onEnd: (host, _how, reason) => this.ended(host, reason),
    });
    const isMixed = this.random.onceIn(3);
    this.likeEtcd = this.cluster.hosts.filter(() => isMixed && !this.random.onceIn(3));
    for (const host of this.cluster.hosts) host.onOpened = (_, member) => this.opened(host, member);
  }

  begin(): void {
    for (const host of this.members()) host.start();
    void this.write();
    void this.inspect();
  }

  members(): Host[] {
    return this.cluster.hosts.filter((host) => host.entry !== undefined);
  }

  voters(): Host[] {
    return this.members().filter((one) => !this.lastMembers.get(one)?.membership.isLocalLearner);
  }

  start(host: Host): void {
    this.stopped.delete(host);
    host.start();
  }

  stop(host: Host, how: 'process' | 'power'): void {
    this.stopped.add(host);
    host.kill(how);
  }

  /** Returns the function that ends the partition. */
  isolate({ name }: Host): () => void {
    this.note('partition', name);
    const links = this.cluster.hosts.flatMap((other) => [
      [name, other.name] as const,
      [other.name, name] as const,
    ]);
    for (const [from, to] of links) this.network.cut(from, to);
    return () => links.forEach(([from, to]) => this.network.mend(from, to));
  }

  damaged(host: Host, loss: Loss): void {
    this.note(loss, host.name);
    this.losses.set(host, loss);
    if (loss === 'rollback' || loss === 'lostDatabaseWrites') this.ledger.forgot(host);
  }

  rot(host: Host): void {
    this.note('rot', host.name);
    damagePages(host);
    host.isDamaged = true;
    this.ledger.rebuilds(host, this.losses.has(host));
  }

  async replaceLeader(): Promise<void> {
    const leader = this.cluster.leader();
    leader?.kill('process');
    leader?.start();
    await this.scheduler.pause(5_000);
  }

  async addLearner(promotes: boolean): Promise<void> {
    const spare = this.cluster.hosts.find(({ entry }) => entry === undefined);
    const leader = this.cluster.leader()?.process?.member;
    if (spare === undefined || leader === undefined) return;
    const added = await this.attempt(leader.addMember([peerUrlOf(spare.name)], true));
    if (added === undefined) return;
    this.note('addLearner', spare.name);
    const names = leader.membership
      .list()
      .map(({ peerUrls }) => `${this.cluster.hostOf(peerUrls)}=${peerUrls[0]}`);
    spare.entry = { initialCluster: names.join(','), state: 'existing', token: 'sim' };
    spare.start();
    await this.scheduler.pause(CHANGE_MS);
    if (promotes) await this.attempt(leader.promoteHere(added.id));
  }

  /** Without landmarks, a compaction leaves nothing to compare a snapshot with. */
  async compact(): Promise<void> {
    const leader = this.cluster.leader()?.process?.member;
    if (leader === undefined || this.likeEtcd.length > 0) return;
    const compaction = CompactionRequest.create({ revision: leader.store.revision });
    await this.attempt(leader.propose({ compaction }));
  }

  /** Resolves with undefined if the action fails, or its process exits. */
  private attempt<T>(action: Promise<T>): Promise<T | undefined> {
    const failed = (error: unknown): undefined => void this.say(messageOf(error));
    const late = this.scheduler.pause(CHANGE_MS).then(() => undefined);
    return Promise.race([action.catch(failed), late]);
  }

  private async write(): Promise<void> {
    while (this.isWriting) {
      await this.scheduler.pause(WRITE_MS);
      const serving = this.cluster.processes().filter(({ isServing }) => isServing);
      if (serving.length === 0) continue;
      const key = `<write ${++this.requests}>`;
      const put = PutRequest.create({ key: bytesFromLatin1(key) });
      this.random
        .pick(serving)
        .member?.propose({ put })
        .then(
          () => this.ledger.acknowledged.add(key),
          () => {},
        );
    }
  }

  private async inspect(): Promise<void> {
    for (;;) {
      await this.scheduler.pause(INSPECT_MS);
      for (const host of this.cluster.hosts) this.ledger.inspect(host);
    }
  }

  private opened(host: Host, member: Member): void {
    if (this.diverged.has(host)) this.violated('divergedStarts', `${host.name} runs again`);
    this.lastMembers.set(host, member);
    if (!this.likeEtcd.includes(host)) return;
    // The process sets its endpoints after this call.
    queueMicrotask(() => {
      const { process } = host;
      if (process === undefined) return;
      process.questions = process.questions.filter(({ route }) => route.isInEtcd === true);
    });
  }

  private ended(host: Host, reason: string): void {
    const member = this.lastMembers.get(host);
    if (!reason.includes(DIVERGED)) {
      const isExpected = CANNOT_JOIN.test(reason) || reason.includes(NOT_REBUILT);
      if (!this.losses.has(host) && !isExpected)
        this.violated('unexpectedExit', `${host.name}: ${reason}`);
    } else if (!this.diverged.has(host) && member !== undefined) {
      this.note('diverged', host.name);
      this.diverged.add(host);
      this.ledger.checkDiverged(host, member, this.losses.size > 0);
    }
    this.scheduler.after(RESTART_MS, () => this.stopped.has(host) || host.start());
  }

  private note(kind: string, text: string): void {
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
    this.say(`${kind}: ${text}`);
  }

  private say(text: string): void {
    this.trace.add(this.scheduler.nowMs, 'faults', 'fault', text);
  }
}

// A simulated operator, who sends requests over the network like any client and retries until they
// succeed.
import type { ClusterMember } from '../../../node/src/store/apply/index.ts';
import { assert, type MemberId } from '../../../node/src/foundation/base/index.ts';
import type { Method } from '../../../node/src/foundation/wire/index.ts';
import { ClusterService, MaintenanceService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import type { MemberObserver } from '../checks/observer.ts';
import type { SimClient } from '../clients/index.ts';
import { hostIn, peerUrlOf } from '../cluster/directory.ts';
import type { Host } from '../cluster/host.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { Scheduler } from '../world/scheduler.ts';
import { restoreCluster } from './restore.ts';

const CALL_TIMEOUT_MS = 3_000;
const RETRY_MS = 300;
const RELAXED = { 'vouch-timeout': '2s' } as const;

export interface OperatorParts {
  readonly cluster: SimCluster;
  readonly client: SimClient;
  readonly scheduler: Scheduler;
  readonly observer: MemberObserver;
  say(text: string): void;
  /** Called when a restored cluster starts at this revision. */
  eraBegan(revision: number): void;
}

type Listed = Pick<ClusterMember, 'id' | 'peerUrls' | 'isLearner'>;

export class Operator {
  readonly parts: OperatorParts;
  private working = 0;
  private tail: Promise<void> = Promise.resolve();
  private restoring = false;
  /** A member is about to leave with its data. */
  isRemoving = false;

  constructor(parts: OperatorParts) {
    this.parts = parts;
  }

  /** Whether a membership change or restore is in progress. */
  get isBusy(): boolean {
    return this.working > 0;
  }

  get isRestoring(): boolean {
    return this.restoring;
  }

  /**
   * Adds a member on an empty machine. A learner is promoted once it is ready, unless it stays one.
   */
  add(host: Host, isLearner: boolean, staysLearner = false): void {
    host.staysLearner = staysLearner;
    this.work(async () => {
      await this.addTo(host, isLearner);
    });
  }

  remove(host: Host): void {
    this.isRemoving = true;
    this.work(async () => {
      await this.removeFrom(host);
      // The member exits when it learns of its removal. If it is partitioned, the operator stops
      // it.
      await this.parts.scheduler.pause(2_000);
      this.isRemoving = false;
      if (host.entry === undefined) return;
      host.kill('process');
      host.entry = undefined;
      host.disk.wipe();
    });
  }

  /** Removes a member that has lost its data and adds a new one in its place. */
  replace(host: Host): void {
    this.work(async () => {
      this.parts.say(`${host.name} is replaced`);
      host.kill('process');
      host.entry = undefined;
      this.relaxOthers(host);
      await this.removeFrom(host);
      host.disk.wipe();
      await this.addTo(host, true);
      for (const one of this.parts.cluster.hosts) one.changedFlags = {};
    });
  }

  /**
   * Updates the member list of a new member that crashed before it had data, since membership has
   * changed.
   */
  enterAgain(host: Host): void {
    this.work(async () => {
      const id = await this.idOf(host);
      if (id !== undefined) await this.enter(host);
      else host.entry = undefined;
    });
  }

  moveLeader(leader: Host, target: MemberId): void {
    this.once(leader, MaintenanceService.moveLeader, { targetId: target });
  }

  defragment(host: Host): void {
    this.once(host, MaintenanceService.defragment, {});
  }

  /** Restores the whole cluster from a snapshot. */
  restore(hosts: readonly Host[], revisionBump: number): void {
    this.restoring = true;
    this.work(async () => {
      await restoreCluster(this.parts, hosts, revisionBump);
      this.restoring = false;
    });
  }

  /** Members whose stale-disk check waits for the lost member would otherwise wait forever. */
  private relaxOthers(lost: Host): void {
    for (const host of this.parts.cluster.hosts) {
      if (host === lost || host.entry === undefined) continue;
      host.changedFlags = RELAXED;
      if (host.process === undefined || host.process.isServing) continue;
      host.kill('process');
      host.start();
    }
  }

  /** Runs one task at a time, because a concurrent change would invalidate the member list. */
  private work(steps: () => Promise<void>): void {
    this.working++;
    this.tail = this.tail.then(steps).finally(() => this.working--);
  }

  /** Makes one attempt, whose outcome is recorded for the checkers. */
  private once<Req, Res>(host: Host, method: Method<Req, Res>, request: Partial<Req>): void {
    const options = { timeoutMs: CALL_TIMEOUT_MS };
    this.parts.client.call(host.name, method, request, options).catch((error: unknown) => {
      this.parts.say(`${method.path} at ${host.name}: ${String(error)}`);
    });
  }

  private async addTo(host: Host, isLearner: boolean): Promise<void> {
    const peerUrls = [peerUrlOf(host.name)];
    const isThere = async (): Promise<boolean> => (await this.idOf(host)) !== undefined;
    if (!(await isThere())) {
      await this.untilDone(ClusterService.memberAdd, { peerUrls, isLearner }, isThere);
    }
    const id = await this.idOf(host);
    if (id === undefined) return;
    await this.enter(host);
    if (!isLearner || host.staysLearner) return;
    await this.untilDone(ClusterService.memberPromote, { id }, async () => {
      const member = (await this.list()).find((one) => one.id === id);
      return member === undefined || !member.isLearner;
    });
  }

  /** Starts a member on an empty disk with the full member list. */
  private async enter(host: Host): Promise<void> {
    const members = await this.list();
    // A member that has never started has no name yet.
    const names = members.map(({ peerUrls: [url = ''] }) => `${hostIn(url) ?? ''}=${url}`);
    host.entry = { initialCluster: names.join(','), state: 'existing', token: 'sim' };
    host.start();
  }

  private async removeFrom(host: Host): Promise<void> {
    const id = await this.idOf(host);
    if (id === undefined) return;
    await this.untilDone(
      ClusterService.memberRemove,
      { id },
      async () => (await this.idOf(host)) === undefined,
    );
  }

  private async idOf(host: Host): Promise<MemberId | undefined> {
    const members = await this.list();
    return members.find(({ peerUrls }) => peerUrls.includes(peerUrlOf(host.name)))?.id;
  }

  private async list(): Promise<readonly Listed[]> {
    for (let tries = 0; ; tries++) {
      const listed = await this.attempt(tries, ClusterService.memberList, { linearizable: true });
      const members = listed?.members ?? this.membersWithoutQuorum();
      if (members !== undefined) return members;
      await this.parts.scheduler.pause(RETRY_MS);
    }
  }

  /** Once a second voter has been added, there is no quorum until the operator has started it. */
  private membersWithoutQuorum(): readonly Listed[] | undefined {
    const { cluster } = this.parts;
    const hasStarted = ({ peerUrls }: Listed): boolean =>
      cluster.host(hostIn(peerUrls[0] ?? '') ?? '').process?.member !== undefined;
    const [newest] = cluster
      .processes()
      .flatMap(({ member }) => member ?? [])
      .sort((one, other) => other.state.appliedIndex - one.state.appliedIndex);
    const voters = newest?.membership.voters() ?? [];
    return voters.length === 2 && !voters.every(hasStarted) ? newest?.membership.list() : undefined;
  }

  /**
   * Retries until the effect is visible, because a request whose response was lost may have
   * succeeded.
   */
  private async untilDone<Req, Res>(
    method: Method<Req, Res>,
    request: Partial<Req>,
    isDone: () => Promise<boolean>,
  ): Promise<void> {
    for (let tries = 0; ; tries++) {
      const host = this.someHost(tries);
      if (host !== undefined) {
        try {
          const options = { timeoutMs: CALL_TIMEOUT_MS };
          await this.parts.client.call(host.name, method, request, options);
          return;
        } catch (error) {
          this.parts.say(`${method.path} at ${host.name}: ${String(error)}`);
        }
      }
      await this.parts.scheduler.pause(RETRY_MS);
      if (await isDone()) return;
    }
  }

  /** Tries each member until one responds. */
  async ask<Req, Res>(method: Method<Req, Res>, request: Partial<Req>): Promise<Res> {
    for (let tries = 0; ; tries++) {
      const response = await this.attempt(tries, method, request);
      if (response !== undefined) return response;
      await this.parts.scheduler.pause(RETRY_MS);
    }
  }

  private async attempt<Req, Res>(
    tries: number,
    method: Method<Req, Res>,
    request: Partial<Req>,
  ): Promise<Res | undefined> {
    const host = this.someHost(tries);
    if (host === undefined) return undefined;
    const options = { timeoutMs: CALL_TIMEOUT_MS };
    return this.parts.client.call(host.name, method, request, options).catch(() => undefined);
  }

  private someHost(tries: number): Host | undefined {
    const serving = this.parts.cluster.hosts.filter(
      ({ process, staysLearner }) => process?.isServing === true && !staysLearner,
    );
    if (serving.length === 0) return undefined;
    const host = serving[tries % serving.length];
    assert(host !== undefined, 'the remainder is in range');
    return host;
  }
}

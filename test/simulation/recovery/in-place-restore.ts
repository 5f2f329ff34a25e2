// An in-place restore through the members' own routes. Every member must end wholly old, if the
// restore failed before its commit, or wholly new.
import { createHash } from 'node:crypto';
import {
  SILENT_LOGGER,
  concatBytes,
  formatId,
  present,
  textFromUtf8,
} from '../../../node/src/foundation/base/index.ts';
import { bufferedRequest, dispatch, endpointFor } from '../../../node/src/store/peer/index.ts';
import { finishRestore, plannedCluster } from '../../../node/src/store/member-data/index.ts';
import { restoreEndpoints } from '../../../node/src/store/server/restore/routes.ts';
import { MaintenanceService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { PEER_ROUTES } from '../../../node/src/foundation/wire/peer-routes.ts';
import { peerUrlOf } from '../cluster/directory.ts';
import { DATA_DIR, type Host } from '../cluster/host.ts';
import { memberOn } from '../testing/story.ts';
import type { Recovery } from './interrupt.ts';
import { clientOf, followersOf } from './members.ts';
import { keysOn, type Trial } from './trial.ts';

const GENERATION = 2;
const TOKEN = 'restored';
const RETRY_MS = 100;

export interface RestoreShape {
  readonly members: number;
  /** A mount point cannot be renamed, so the member swaps the directory inside it. */
  readonly isMountPoint: boolean;
  /** The operator cancels the restore after it is staged, and later tries to commit it anyway. */
  readonly isCanceled?: boolean;
}

export function restoreInPlace({ members, isMountPoint, isCanceled }: RestoreShape): Recovery {
  return {
    members,
    hosts: members,
    flags: {},
    replacesCluster: true,
    async prepare(trial) {
      await trial.fill(8);
      const download = clientOf(trial).openStream(trial.leader.name, MaintenanceService.snapshot, {
        request: {},
      });
      const snapshot = concatBytes((await trial.result(download.all())).map(({ blob }) => blob));
      const inSnapshot = new Set(trial.acknowledged);
      await trial.fill(3);
      const afterSnapshot = [...trial.acknowledged].filter((key) => !inSnapshot.has(key));
      const restore = new Restore(trial, snapshot);
      for (const one of trial.memberHosts) {
        if (isMountPoint) one.disk.mountPoints.add(DATA_DIR);
        one.beforeOpening = (world) =>
          finishRestore({ world, logger: SILENT_LOGGER, dataDir: DATA_DIR });
        one.onOpened = (_, { membership }) => restore.checkStart(one, membership.clusterId);
      }
      const host = followersOf(trial)[0] ?? trial.leader;
      if (isCanceled === true) await trial.result(restore.stage());
      const run = isCanceled === true ? () => restore.cancelAndCommit(host) : () => restore.run();
      let isDecided = false;
      const isNew = (one: Host): boolean => one.process?.clusterId === restore.clusterId;
      return {
        host,
        begin: () => void run().then(() => (isDecided = true)),
        isOver: () =>
          isDecided && trial.isSettled && (!restore.isCommitted || trial.memberHosts.every(isNew)),
        check() {
          if (!restore.isCommitted) return;
          for (const key of afterSnapshot) trial.acknowledged.delete(key);
          for (const one of trial.memberHosts) {
            const keys = keysOn(memberOn(one));
            if (afterSnapshot.some((key) => keys.has(key)))
              throw new Error(`${one.name} has keys that the snapshot lacks`);
            if (!one.disk.paths().some((path) => /old-.*\/snap\/db$/.test(path)))
              throw new Error(`${one.name} has not kept its old database`);
          }
        },
      };
    },
  };
}

/** The operator's side of a restore. */
class Restore {
  readonly clusterId: bigint;
  private readonly committed = new Set<Host>();
  private readonly trial: Trial;
  private readonly snapshot: Uint8Array;
  private readonly members: string;

  constructor(trial: Trial, snapshot: Uint8Array) {
    this.trial = trial;
    this.snapshot = snapshot;
    this.members = trial.memberHosts.map(({ name }) => `${name}=${peerUrlOf(name)}`).join(',');
    const plan = { name: 'm0', initialClusterToken: TOKEN, advertisePeerUrls: [peerUrlOf('m0')] };
    this.clusterId = plannedCluster(plan, this.members).clusterId;
  }

  get isCommitted(): boolean {
    return this.committed.size > 0;
  }

  async run(): Promise<void> {
    const hosts = this.trial.memberHosts;
    if (await this.stage()) await Promise.all(hosts.map((host) => this.commit(host)));
    else await Promise.all(hosts.map((host) => this.retry(host, 'DELETE', '')));
  }

  /** Resolves with whether every member has staged the snapshot. */
  async stage(): Promise<boolean> {
    const statuses = await Promise.all(
      this.trial.memberHosts.map((host) => this.send(host, 'PUT')),
    );
    return statuses.every((status) => status === 200);
  }

  /** A member must not accept the commit of data that it has begun to delete. */
  async cancelAndCommit(host: Host): Promise<void> {
    await this.send(host, 'DELETE');
    if ((await this.retry(host, 'POST', '/commit')) === 200) this.committed.add(host);
  }

  /** The data and its generation change together, and never return after a commit. */
  checkStart(host: Host, clusterId: bigint): void {
    const path = host.disk.paths().find((one) => one.endsWith('generation'));
    const generation =
      path === undefined ? 1 : Number(textFromUtf8(host.disk.contentOf(`/${path}`)));
    const isNew = clusterId === this.clusterId;
    if (isNew !== (generation === GENERATION))
      this.trial.violated(`${host.name} has generation ${generation}, and the other's data`);
    if (!isNew && this.committed.has(host))
      this.trial.violated(`${host.name} starts with its old data after the commit`);
    if (isNew) this.committed.add(host);
  }

  private async commit(host: Host): Promise<void> {
    const status = await this.retry(host, 'POST', '/commit');
    if (status === 200) this.committed.add(host);
    else if (!this.committed.has(host))
      this.trial.violated(`${host.name} rejects the commit of its staged data with ${status}`);
  }

  private async retry(host: Host, method: string, step: string): Promise<number> {
    for (;;) {
      const status = await this.send(host, method, step);
      if (status !== undefined) return status;
      await this.trial.scheduler.pause(RETRY_MS);
    }
  }

  /** Resolves with the HTTP status, or with undefined if the member is down or exits. */
  private send(host: Host, method: string, step = ''): Promise<number | undefined> {
    const { process } = host;
    const { member, boot } = process ?? {};
    if (member === undefined || boot === undefined) return Promise.resolve(undefined);
    const restart = (): void => {
      host.kill('process');
      host.start();
    };
    const headers = {
      'x-etcd-cluster-id': formatId(member.membership.clusterId),
      'x-binnacle-restored-id': formatId(this.clusterId),
      'x-binnacle-members': this.members,
      'x-binnacle-token': TOKEN,
      'x-binnacle-revision-bump': '1000',
      'x-binnacle-sha256': createHash('sha256').update(this.snapshot).digest('hex'),
      'content-length': String(this.snapshot.length),
    };
    const path = `${PEER_ROUTES.restore.path}${GENERATION}${step}`;
    const route = endpointFor(restoreEndpoints({ member, boot, restart }), path);
    const request = bufferedRequest(method, path, headers, this.snapshot);
    return new Promise((resolve) => {
      host.onProcessEnd(() => resolve(undefined));
      void dispatch(present(route, 'restores have a route'), request).then(({ status }) =>
        resolve(status),
      );
    });
  }
}

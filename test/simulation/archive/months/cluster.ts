// A cluster for months of simulated time: the real state machine and the member's real part in
// archiving, without Raft.
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import type { MemberLink } from '../../../../node/src/operations/backup/archive/source.ts';
import { updateManifest } from '../../../../node/src/operations/backup/manifest-store.ts';
import { seal } from '../../../../node/src/operations/backup/encryption.ts';
import type {
  Destination,
  Manifest,
  SealingKey,
} from '../../../../node/src/operations/backup/index.ts';
import { dataObject } from '../../../../node/src/operations/backup/manifest.ts';
import { ArchivedCluster } from '../../../../node/src/operations/recovery/testing/archived-cluster.ts';
import { manifestAt, sha256Of } from '../../../../node/src/operations/backup/testing/manifests.ts';
import {
  SILENT_LOGGER,
  formatId,
  hexFromBytes,
  type World,
} from '../../../../node/src/foundation/base/index.ts';
import { Archiving } from '../../../../node/src/store/server/archive/archiving.ts';
import { buildConfig } from '../../../../node/src/store/server-flags/index.ts';
import { Log } from '../../../../node/src/store/raft/index.ts';
import type { InternalRaftRequest } from '../../../../node/src/foundation/wire/gen/raft-internal.ts';
import { OriginResponse } from '../../../../node/src/foundation/wire/gen/archive.ts';
import { ResponseHeader } from '../../../../node/src/foundation/wire/gen/rpc.ts';
import { Model, addUser, stateOf, type Change } from './model.ts';

export class ModelCluster {
  readonly id: bigint;
  readonly model: Model;
  readonly archiving: Archiving;
  private readonly inner: ArchivedCluster;
  private readonly world: World;
  private readonly trueMs: () => number;

  /** @param world its disk has a restored database at /data/db, or none */
  static async start(id: bigint, world: World, trueMs: () => number): Promise<ModelCluster> {
    const inner = await ArchivedCluster.start(undefined, world, {
      onTimestamp: (entry) => cluster.archiving.observe(entry),
    });
    inner.log.lastIndex = inner.state.appliedIndex;
    if (inner.state.auth.usernames().length === 0) {
      inner.apply(addUser('root'));
      inner.apply({ authUserGrantRole: { user: 'root', role: 'root' } });
    }
    const cluster: ModelCluster = new ModelCluster(id, inner, world, trueMs);
    return cluster;
  }

  private constructor(id: bigint, inner: ArchivedCluster, world: World, trueMs: () => number) {
    this.trueMs = trueMs;
    this.id = id;
    this.inner = inner;
    this.world = world;
    this.model = new Model(trueMs(), stateOf(inner.state));
    const proposeAsLeader = async (
      request: InternalRaftRequest,
      { username }: { username: string },
    ) => inner.apply(request, username);
    const config = buildConfig(new Map([['data-dir', '/data']]));
    const member = { state: inner.state, world, config, logger: SILENT_LOGGER, isLeader: true };
    this.archiving = new Archiving(
      { ...member, installation: undefined, proposer: { proposeAsLeader } },
      { log: new Log(undefined, []) },
    );
    this.archiving.start();
  }

  apply({ request, user = 'root', state }: Change): void {
    this.inner.apply(request, user);
    this.model.history.push({ timeMs: this.trueMs(), state });
  }

  /** As members do when the hold time has expired. */
  releaseLog(): void {
    this.inner.log.entries.splice(0, this.inner.log.entries.length - 1);
  }

  get link(): MemberLink {
    const { log, state } = this.inner;
    const header = ResponseHeader.create({ clusterId: this.id });
    return {
      id: '1',
      isLeader: true,
      async readLog({ fromIndex, maxBytes }) {
        const at = fromIndex - (log.entries[0]?.index ?? 0);
        const entries = at < 0 ? [] : log.entries.slice(at, maxBytes === 0 ? at + 1 : undefined);
        return { header, entries, appliedIndex: state.appliedIndex, isLeader: true };
      },
      origin: () => Promise.resolve(OriginResponse.create({ header })),
      stepDown: () => Promise.reject(new Error('this cluster has no standby')),
      report: async (request) => {
        const previousTimeline = this.archiving.status()?.timeline ?? '';
        return { header, previousTimeline, timestamp: await this.archiving.accept(request) };
      },
    };
  }

  /** @param during runs between taking the snapshot and storing it */
  async save(
    destination: Destination,
    key: SealingKey | undefined,
    savedAtMs: number,
    during: () => Promise<void>,
  ): Promise<Manifest> {
    const { store, backend } = this.inner.state;
    const { random } = this.world;
    const template = manifestAt(new Date(savedAtMs).toISOString());
    const name = template.name.slice(0, -6) + hexFromBytes(random.bytes(3));
    const { revision, compactRevision, hash } = await store.hashKv(0);
    const copy = await backend.snapshot();
    const newestRevision = store.revision;
    const database = await buffer(copy.read());
    copy.close();
    const plain = Buffer.concat([database, createHash('sha256').update(database).digest()]);
    const stored = key === undefined ? plain : await buffer(seal(once(plain), key, name));
    const object = dataObject(name, key !== undefined);
    await during();
    await destination.put(object, stored);
    return updateManifest(destination, {
      ...template,
      name,
      cluster: { name: 'shop', id: formatId(this.id) },
      content: { revision, compactRevision, hash, keys: 0 },
      newestRevision,
      data: { object, bytes: stored.length, sha256: sha256Of(stored) },
      snapshot: { bytes: plain.length, sha256: sha256Of(plain) },
      encryption: key === undefined ? null : { kind: 'AES-256-GCM-chunked', keyId: key.id },
    });
  }
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array, void, undefined> {
  yield bytes;
}

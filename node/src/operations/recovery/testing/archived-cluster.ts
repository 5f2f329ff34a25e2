// A member's state machine whose log and backups go to a destination, for tests of restores.
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { ConsistentIndex, Membership } from '../../../store/apply/index.ts';
import {
  SILENT_LOGGER as logger,
  latin1FromBytes,
  type World,
} from '../../../foundation/base/index.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { realClock, realRandom } from '../../../foundation/platform/index.ts';
import { buildConfig } from '../../../store/server-flags/index.ts';
import type { Replay } from '../../../store/member-data/index.ts';
import { IGNORED_EVENTS } from '../../../store/server/testing/ignored-events.ts';
import { StateMachine } from '../../../store/server/member/state-machine.ts';
import { Backend } from '../../../store/storage/index.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { DeleteRangeRequest, PutRequest } from '../../../foundation/wire/gen/rpc.ts';
import { loadArchive } from '../../backup/archive/catalog.ts';
import type { Point } from '../../backup/archive/names.ts';
import type { TimelineRecord } from '../../backup/archive/base-link.ts';
import { updateManifest } from '../../backup/manifest-store.ts';
import type { SealingKey } from '../../backup/encryption.ts';
import { dataObject, type Manifest } from '../../backup/manifest.ts';
import { findRestorePoint, scopeOf, type PointChoice } from '../point-in-time/restore-point.ts';
import { withStateAt } from '../point-in-time/restored-state.ts';
import { TestLog, TestTimeline } from '../../backup/testing/archives.ts';
import { VERIFIED, manifestAt, sha256Of } from '../../backup/testing/manifests.ts';
import { MemoryDestination } from '../../backup/testing/memory-destination.ts';

/** Times in tests are seconds after this. */
const EPOCH_MS = Date.parse('2026-01-01T00:00:00Z');
const ALL_KEYS = Uint8Array.of(0);

export const at = (seconds: number): Date => new Date(EPOCH_MS + seconds * 1000);

export class ArchivedCluster {
  readonly log = new TestLog();
  readonly destination: MemoryDestination;
  readonly state: StateMachine;
  /** The uploaded segments, in order. */
  readonly objects: string[] = [];
  private timeline: TestTimeline | undefined;
  private uploaded: Point | undefined;
  private stamped: Point | undefined;

  /** @param world its disk may have a database at /data/db */
  static async start(
    destination = new MemoryDestination(),
    world: World = { clock: realClock, random: realRandom, disk: new MemoryDisk() },
    observers?: Parameters<StateMachine['bind']>[1],
  ): Promise<ArchivedCluster> {
    await world.disk.makeDirectory('/data');
    const consistentIndex = new ConsistentIndex();
    const beforeCommit = (): void => consistentIndex.write(backend.bucket('meta'));
    const backend: Backend = await Backend.open(world, '/data/db', { logger, beforeCommit });
    const membership = new Membership({ clusterId: 1n, localId: 1n, maxLearners: 1, logger });
    const config = buildConfig(new Map([['data-dir', '/data']]));
    const options = { config, world, logger, membership, consistentIndex };
    const state = await StateMachine.open(backend, options);
    membership.recover(backend);
    state.bind(IGNORED_EVENTS, observers);
    return new ArchivedCluster(destination, state);
  }

  private constructor(destination: MemoryDestination, state: StateMachine) {
    this.destination = destination;
    this.state = state;
  }

  apply(request: Partial<InternalRaftRequest>, username = ''): void {
    const header = { id: 1n, username, authRevision: this.state.auth.revision };
    void this.state.applyEntries([this.log.append({ header, ...request })]);
    this.log.revision = this.state.store.revision;
  }

  put(key: string, value: string, lease = 0n): void {
    this.apply({
      put: PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value), lease }),
    });
  }

  delete(key: string, rangeEnd = ''): void {
    const range = { key: Buffer.from(key), rangeEnd: Buffer.from(rangeEnd) };
    this.apply({ deleteRange: DeleteRangeRequest.create(range) });
  }

  /** @param holdMs 0 turns archiving off */
  timestamp(seconds: number, holdMs?: number): Point {
    this.stamped = this.log.timestamp(at(seconds).getTime(), holdMs);
    void this.state.applyEntries(this.log.entries.slice(-1));
    return this.stamped;
  }

  /** Starts a timeline with a base backup, recoverable from `seconds` on. */
  async archive(seconds: number, record: Partial<TimelineRecord> = {}, key?: SealingKey) {
    const start = this.timestamp(seconds - 0.5);
    this.timeline = await TestTimeline.create(this.destination, { ...record, start }, key);
    this.uploaded = start;
    return this.base(seconds);
  }

  /** @param during runs after the manifest's revision is read, and before the copy starts */
  async base(seconds: number, during?: () => void): Promise<Manifest> {
    const start = this.stamped!;
    const backup = await this.backup(seconds, during);
    return this.timeline!.addBase(backup, start, await this.upload(seconds));
  }

  /** Writes a timestamp, and uploads the log up to it. */
  async upload(seconds: number): Promise<Point> {
    const end = this.timestamp(seconds);
    this.objects.push(...(await this.timeline!.addSegments(this.log, this.uploaded!, end)));
    return (this.uploaded = end);
  }

  async backup(seconds: number, during?: () => void): Promise<Manifest> {
    const { store, backend } = this.state;
    const { revision, compactRevision, hash } = await store.hashKv(0);
    const content = { revision, compactRevision, hash, keys: store.keysTotal };
    during?.();
    const copy = await backend.snapshot();
    const database = await buffer(copy.read());
    copy.close();
    const bytes = Buffer.concat([database, createHash('sha256').update(database).digest()]);
    const snapshot = { bytes: bytes.length, sha256: sha256Of(bytes) };
    const template = manifestAt(at(seconds).toISOString());
    const object = dataObject(template.name, false);
    await this.destination.put(object, bytes);
    return updateManifest(this.destination, {
      ...template,
      content,
      newestRevision: store.revision,
      data: { object, ...snapshot },
      snapshot,
      verified: VERIFIED,
    });
  }

  async stop(): Promise<void> {
    await this.state.store.close();
    await this.state.backend.close();
  }
}

export async function pointIn(
  destination: MemoryDestination,
  choice: PointChoice,
  key?: SealingKey,
) {
  return findRestorePoint(
    { destination, key },
    await loadArchive(destination, scopeOf(choice)),
    choice,
  );
}

/** The keys and values that a restore would produce. */
export async function restoredValues(
  destination: MemoryDestination,
  choice: PointChoice,
  key?: SealingKey,
): Promise<Record<string, string>> {
  const point = await pointIn(destination, choice, key);
  return withStateAt({ destination, key }, point, (replay) => Promise.resolve(valuesOf(replay)));
}

export function valuesOf({ store }: Pick<Replay, 'store'>): Record<string, string> {
  const { kvs } = store.range(ALL_KEYS, ALL_KEYS);
  return Object.fromEntries(kvs.map((kv) => [latin1FromBytes(kv.key), latin1FromBytes(kv.value)]));
}

// Turns a restored database file into a member of a new cluster.
import { EMPTY_BYTES, type Logger, type World } from '../../foundation/base/index.ts';
import { Membership, clearStepDown, type ClusterMember, ConsistentIndex } from '../apply/index.ts';
import {
  Backend,
  SnapshotFiles,
  Wal,
  newestRevisionIn,
  writeMarker,
  type Bucket,
} from '../storage/index.ts';
import { encode } from '../../foundation/wire/index.ts';
import { Metadata } from '../../foundation/wire/gen/etcdserver.ts';
import { ConfState, HardState, Snapshot, type Entry } from '../../foundation/wire/gen/raft.ts';
import { bootstrapEntry, type plannedCluster } from './bootstrap-plan.ts';
import type { DataPaths } from '../server-flags/index.ts';
import { membersOfData, setFormerMembers } from './former-members.ts';

export interface RestoreWorld {
  readonly world: World;
  readonly logger: Logger;
}

export type PlannedCluster = ReturnType<typeof plannedCluster>;

const TERM = 1;

/**
 * Replaces the members in `paths.database` with those of `cluster`, and writes the initial WAL.
 * @param bumpRevision added to the latest revision, which is then marked as compacted; 0 disables
 * this
 * @param edit makes other changes in the same commit, because opening a large database is slow
 * @returns the latest revision, including the bump
 */
export async function writeRestoredMember(
  tools: RestoreWorld,
  paths: DataPaths,
  cluster: PlannedCluster,
  bumpRevision: number,
  edit?: (backend: Backend) => void,
): Promise<number> {
  const backend = await Backend.open(tools.world, paths.database, { logger: tools.logger });
  edit?.(backend);
  const revision = newestRevisionIn(backend) + bumpRevision;
  replaceMembers(tools, { backend, position: new ConsistentIndex() }, cluster);
  if (bumpRevision > 0) writeMarker(backend, revision);
  await writeInitialLog(tools, backend, paths, cluster).finally(() => backend.close());
  return revision;
}

/** The raft state of a cluster that has committed only its initial membership. */
interface Start {
  readonly entries: readonly Entry[];
  readonly confState: ConfState;
  readonly commitIndex: number;
}

function startOf(members: readonly ClusterMember[]): Start {
  const sorted = [...members].sort((a, b) => (a.id < b.id ? -1 : 1));
  const entries = sorted.map(bootstrapEntry);
  const confState = ConfState.create({ voters: sorted.map((member) => member.id) });
  return { entries, confState, commitIndex: entries.length };
}

/** Makes an open database that of a member of `cluster`, in one commit. */
export function replaceMembers(
  tools: RestoreWorld,
  { backend, position }: { readonly backend: Backend; readonly position: ConsistentIndex },
  cluster: PlannedCluster,
  formerMembers: readonly string[] = membersOfData(backend),
): void {
  const meta = backend.bucket('meta');
  setFormerMembers(meta, formerMembers);
  clearStepDown(meta);
  for (const name of ['members', 'members_removed']) clear(backend.bucket(name));
  const membership = membershipIn(tools, backend, cluster);
  for (const member of cluster.members) membership.add(member);
  position.set(startOf(cluster.members).commitIndex, TERM);
  position.write(meta);
}

function membershipIn({ logger }: RestoreWorld, backend: Backend, cluster: PlannedCluster) {
  const { clusterId, local } = cluster;
  const membership = new Membership({ clusterId, localId: local.id, maxLearners: 1, logger });
  membership.recover(backend);
  return membership;
}

function keysOf(bucket: Bucket): Uint8Array[] {
  const keys: Uint8Array[] = [];
  bucket.forEach(EMPTY_BYTES, undefined, (key) => {
    keys.push(key.slice());
  });
  return keys;
}

function clear(bucket: Bucket): void {
  for (const key of keysOf(bucket)) bucket.delete(key);
}

/** Call after `replaceMembers`. */
export async function writeInitialLog(
  tools: RestoreWorld,
  backend: Backend,
  paths: DataPaths,
  cluster: PlannedCluster,
): Promise<void> {
  const { world, logger } = tools;
  const { clusterId, local, members } = cluster;
  const { entries, confState, commitIndex } = startOf(members);
  const v2Store = membershipIn(tools, backend, cluster).toV2Store();
  // A log must never exist beside the previous members.
  await backend.commitNow();
  const metadata = encode(Metadata, { nodeId: local.id, clusterId });
  const wal = await Wal.create(world.disk, paths.walDir, metadata, { logger });
  const vote = confState.voters[0] ?? 0n;
  await wal.save(HardState.create({ term: TERM, vote, commit: commitIndex }), entries, true);
  const position = { index: commitIndex, term: TERM, confState };
  const files = new SnapshotFiles(world.disk, paths.snapDir, logger);
  await files.save(Snapshot.create({ data: v2Store, metadata: position }));
  await wal.saveSnapshot(position);
  await wal.close();
}

// etcd 3.6 and earlier do not start without the file of the newest snapshot. A member that exits
// while it installs a snapshot can have the record in its log, but no file.
import { type Membership, confStateOf, type ConsistentIndex } from '../../apply/index.ts';
import type { SnapshotFiles } from '../../storage/index.ts';
import { Snapshot } from '../../../foundation/wire/gen/raft.ts';

interface Stores {
  readonly files: SnapshotFiles;
  readonly membership: Membership;
  readonly consistentIndex: Pick<ConsistentIndex, 'index'>;
}

export async function saveMissingSnapshotFile(
  { files, membership, consistentIndex }: Stores,
  { index, term }: { readonly index: number; readonly term: number },
): Promise<void> {
  // Only then does the database have the snapshot's membership.
  if (index === 0 || index !== consistentIndex.index) return;
  if ((await files.indexes()).includes(index)) return;
  const metadata = { index, term, confState: confStateOf(membership.list()) };
  await files.save(Snapshot.create({ data: membership.toV2Store(), metadata }));
}

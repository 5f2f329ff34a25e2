// The temporary copies through which a source is read. They are removed when the work is done.
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import type { Destination, Manifest, Owner } from '../../backup/index.ts';
import { dataObject, newBackupName } from '../../backup/manifest.ts';
import { withTemporaryDirectory } from '../../../foundation/platform/temporary-directory.ts';
import type { Replay } from '../../../store/member-data/index.ts';
import { appendDigest, type SnapshotFile } from '../offline/snapshot-file.ts';
import type { RestorePoint } from '../point-in-time/point.ts';
import { withDatabase } from '../point-in-time/replay-log.ts';
import { finish } from '../point-in-time/restored-state.ts';
import { plainPoint } from '../point-in-time/search.ts';
import type { DatabaseSource } from './local-source.ts';

function withCopy<T>(source: DatabaseSource, work: (path: string) => Promise<T>): Promise<T> {
  return withTemporaryDirectory('binnacle-copy-', async (directory) => {
    const path = join(directory, 'db');
    await source.writeTo(path);
    return work(path);
  });
}

export const withStateOf = <T>(source: DatabaseSource, work: (state: Replay) => Promise<T>) =>
  withCopy(source, (path) => withDatabase(path, work));

/** The file is in the format of `etcdctl snapshot save`. */
export const withSnapshotOf = <T>(source: DatabaseSource, work: (of: SnapshotFile) => Promise<T>) =>
  withCopy(source, async (path) => work(await appendDigest(path)));

/**
 * Lets a restore read the source as if it had been imported at `destination`, which is not changed.
 * The safety backup and the record of revisions go there as usual.
 */
export function withPointOf<T>(
  source: DatabaseSource,
  { destination, owner }: { readonly destination: Destination; readonly owner: Owner },
  work: (point: RestorePoint, destination: Destination) => Promise<T>,
): Promise<T> {
  return withCopy(source, async (path) => {
    const content = await withDatabase(path, async (replay) => {
      const { revision, keys } = finish(replay, undefined);
      return { revision, keys, compactRevision: replay.store.compactRevision, hash: 0 };
    });
    const backup = manifestOf(await appendDigest(path), content, owner);
    const read: Destination['read'] = (name, start) =>
      name === backup.data.object
        ? createReadStream(path, { start })
        : destination.read(name, start);
    return work({ ...plainPoint(backup), title: source.title }, { ...destination, read });
  });
}

function manifestOf(
  { bytes, sha256 }: SnapshotFile,
  content: Manifest['content'],
  owner: Owner,
): Manifest {
  const now = new Date();
  const name = newBackupName(now);
  return {
    format: 1,
    name,
    savedAt: now.toISOString(),
    reason: 'imported',
    cluster: { ...owner, id: '0' },
    member: { id: '0', name: '', role: 'leader' },
    data: { object: dataObject(name, false), bytes, sha256 },
    snapshot: { bytes, sha256 },
    encryption: null,
    content,
    newestRevision: content.revision,
    storageVersion: '',
    verified: null,
    failed: null,
  };
}

// A snapshot file that is a backup in its directory has later backups next to it, which know the
// newest users and revisions.
import { dirname, resolve } from 'node:path';
import { loadArchive, openDestination } from '../../backup/index.ts';
import { forwardChanges } from '../new-cluster/new-cluster.ts';
import { plainPoint } from '../point-in-time/search.ts';

export interface BackupFileOptions {
  readonly snapshot: string;
  readonly name: string;
  readonly dataDir: string;
  readonly initialCluster: string;
  readonly initialClusterToken: string;
  /** Added to the latest revision, which is then marked as compacted. 0 gives etcd's result. */
  readonly bumpRevision: number;
  /** The operator chose `bumpRevision`, so it is not raised to pass later backups. */
  readonly isBumpExact?: boolean;
  /** Keeps the users of a backup, even if later backups have others. */
  readonly restoresAuth?: boolean;
  readonly note?: (line: string) => void;
}

/**
 * Undefined if the backup's manifest is not next to the file.
 * @throws BackupError
 */
export async function changesForBackup(name: string, options: BackupFileOptions) {
  const note = (line: string): void => options.note?.(line);
  // A directory holds nothing open.
  const destination = await openDestination(dirname(resolve(options.snapshot)));
  const catalog = await loadArchive(destination, { budget: 0 });
  const backup = catalog.backups.find((one) => one.name === name);
  if (backup === undefined) return undefined;
  const changes = await forwardChanges(
    { source: { destination, key: undefined, note }, catalog, point: plainPoint(backup) },
    {
      kind: 'new-cluster',
      initialCluster: options.initialCluster,
      token: options.initialClusterToken,
      dataDirs: new Map([[options.name, options.dataDir]]),
      revisionBump: options.bumpRevision,
      isBumpExact: options.isBumpExact === true,
      restoresAuth: options.restoresAuth === true,
      disablesAuth: options.restoresAuth === true,
      rootPassword: undefined,
      login: undefined,
    },
  );
  for (const warning of changes.point.warnings) note(`warning: ${warning}`);
  return changes;
}

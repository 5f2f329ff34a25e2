// Builds one database from what is readable in the data directories of stopped members, and applies
// the rest of the log to it. The directories are not modified.
import { formatId, messageOf, type DiskFile } from '../../../foundation/base/index.ts';
import {
  Backend,
  DamagedFile,
  Wal,
  mainOf,
  readValidSnapshots,
  type WalState,
} from '../../../store/storage/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import { Replay } from '../../../store/member-data/index.ts';
import type { DataPaths } from '../../../store/server-flags/index.ts';
import type { Tool } from '../offline/world.ts';
import { lostKeys, type LostKeys } from './lost-keys.ts';
import { replaceLostState } from './lost-state.ts';
import { Merge, Source } from './merge.ts';

interface SalvageDeps extends Tool {
  /** Called if the user root is lost. Returns the hash of its new password. */
  readonly newRootPassword: () => Promise<Uint8Array>;
}

export interface Salvage {
  readonly revision: number;
  readonly keyCount: number;
  readonly correctedPages: number;
  /**
   * Inclusive ranges of revisions in which records may be missing. `to` is undefined at the end.
   */
  readonly gaps: readonly { readonly from: number; readonly to: number | undefined }[];
  readonly lost: LostKeys;
  /** Anything else in which the result may differ from the cluster's state. */
  readonly warnings: readonly string[];
}

/**
 * @param output the database to create
 * @throws Error if no database has a valid meta page, or the members belong to different clusters
 */
export async function salvage(
  deps: SalvageDeps,
  members: readonly DataPaths[],
  output: string,
): Promise<Salvage> {
  const { world, logger } = deps;
  const files: DiskFile[] = [];
  try {
    for (const { database } of members)
      if (await world.disk.exists(database)) files.push(await world.disk.open(database, 'read'));
    const sources = files
      .flatMap((file) => DamagedFile.commitsOf(file))
      .map((one) => new Source(one));
    if (sources.length === 0)
      throw new Error(
        'nothing can be salvaged: no database has a valid meta page. Restore a backup',
      );
    const merge = new Merge(sources);
    const warnings: string[] = [];
    const log = await newestLog(deps, members, merge.base.index, warnings);
    const reached = Math.max(merge.base.index ?? 0, log?.entries.at(-1)?.index ?? 0);
    const isEnabledLater = sources.some(
      ({ index = Infinity, isAuthEnabled }) => isAuthEnabled && index > reached,
    );
    const target = await Backend.open(world, output, { logger });
    const losses = await merge
      .writeTo(target)
      .then(() => replaceLostState(merge, target, isEnabledLater, deps.newRootPassword))
      .finally(() => target.close());
    const replay = await Replay.open(world, output, logger);
    try {
      await replay.apply(log?.entries ?? []);
      const checkpoints = members.map(({ checkpoint }) => checkpoint);
      return {
        revision: replay.revision,
        keyCount: replay.store.keysTotal,
        correctedPages: merge.base.file.corrected.size,
        gaps: merge.gaps.map(({ after, before }) => ({
          from: after === undefined ? 1 : mainOf(after),
          to: before && mainOf(before),
        })),
        lost: await lostKeys(world.disk, checkpoints, merge.gaps, replay.store),
        warnings: [...losses, ...warningsOf(merge), ...warnings],
      };
    } finally {
      await replay.close();
    }
  } finally {
    await Promise.all(files.map((file) => file.close()));
  }
}

function warningsOf({ used, foreignBuckets, mixesCompactions }: Merge): string[] {
  const unverified = [...used].reduce((sum, { file }) => sum + file.unverified.size, 0);
  return [
    ...[...foreignBuckets].map(
      (name) => `the bucket "${name}" has records from a different moment than the keys`,
    ),
    ...(unverified > 0
      ? [
          `${unverified} pages have no checksum, because etcd or an older version wrote them. Damage to their keys and values cannot be detected, and is copied`,
        ]
      : []),
    ...(mixesCompactions
      ? ['the databases were compacted at different revisions, so a deleted key may reappear']
      : []),
  ];
}

/** The most up-to-date log that continues from `index`, as Raft compares them. */
async function newestLog(
  { world: { disk }, logger }: SalvageDeps,
  members: readonly DataPaths[],
  index: number | undefined,
  warnings: string[],
): Promise<WalState | undefined> {
  const logs: WalState[] = [];
  const clusters = new Set<string>();
  for (const { walDir } of members) {
    try {
      const snapshots = await readValidSnapshots(disk, walDir, logger);
      const start = snapshots.findLast((one) => one.index <= (index ?? -1));
      const log = await Wal.read(
        disk,
        walDir,
        start ?? snapshots.at(-1) ?? { index: 0, term: 0 },
        logger,
      );
      clusters.add(formatId(decode(Metadata, log.metadata).clusterId));
      if (start !== undefined) logs.push(log);
      else
        warnings.push(
          `the log in ${walDir} does not continue the database, so its last writes may be missing`,
        );
    } catch (error) {
      warnings.push(
        `the log in ${walDir} is unreadable, so its last writes may be missing: ${messageOf(error)}`,
      );
    }
  }
  if (clusters.size > 1)
    throw new Error(
      `the data directories belong to different clusters (${[...clusters].join(', ')}). Pass only the members of one`,
    );
  const last = ({ entries }: WalState) => entries.at(-1) ?? { term: 0, index: 0 };
  return logs.sort((a, b) => last(b).term - last(a).term || last(b).index - last(a).index)[0];
}

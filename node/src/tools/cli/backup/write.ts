// `binnacle backup save`, `run` and `accept`: the commands that write a backup.
import { createReadStream, statSync } from 'node:fs';
import {
  BackupVolume,
  NO_STATUS,
  compressedBytesOf,
  compressedBytesOfCluster,
  importSnapshot,
  readKey,
  run,
  save,
  statusFile,
  type BackupSettings,
  type Manifest,
  type StatusSink,
  type VolumeOptions,
} from '../../../operations/backup/index.ts';
import type { SelectedKit } from '../../../operations/cluster-config/index.ts';
import { withSnapshotOf } from '../../../operations/recovery/index.ts';
import {
  isPlainSnapshot,
  requirePlain,
} from '../../../operations/recovery/offline/compressed-snapshot.ts';
import type { Flags } from '../../terminal/flags.ts';
import { note } from '../../terminal/progress.ts';
import { NO_BACKUP_TAKEN } from '../../status/index.ts';
import { accessOf, isStartedByHand, selectedKit } from './cluster.ts';
import { kitStatus } from './kit-status.ts';
import { printBackups } from './list.ts';
import { whyPaused } from './paused.ts';
import { settingsOf } from './settings.ts';
import { localSourceOf } from './source.ts';
import { openWatched } from './watched-destination.ts';

export async function runSave(given: string, flags: Flags): Promise<void> {
  const kit = await selectedKit(flags);
  const file = flags.text('snapshot-file');
  // An import needs only the cluster's name.
  const access = await accessOf(flags, kit, { isOptional: file !== '' });
  const settings = await settingsOf(given, flags, kit, 'save');
  const key = await readKey(settings);
  using destination = await openWatched(settings.url);
  const options = { key, settings, note };
  const volumeFor = (more: Pick<VolumeOptions, 'access' | 'measureCompressed'>) =>
    new BackupVolume(destination, { ...options, owner: kit ?? access, ...more });
  const copyCluster = (): Promise<Manifest> => {
    const volume = volumeFor({ access, measureCompressed: () => compressedBytesOfCluster(access) });
    const reserve = (databaseBytes: number) => volume.reserve(databaseBytes);
    return volume.explaining(save(access, destination, { ...options, reason: 'manual', reserve }));
  };
  const importFrom = async (path: string): Promise<Manifest> => {
    // Standard input can be read only once, so it needs space for its uncompressed size.
    const volume = volumeFor({
      measureCompressed: path === '-' ? undefined : () => compressedBytesOf(contentOf(path)),
    });
    await volume.reserve(path === '-' ? flags.number('snapshot-bytes') : statSync(path).size);
    const snapshot = requirePlain(contentOf(path));
    return volume.explaining(importSnapshot(snapshot, access, destination, options));
  };
  let saved: Manifest;
  if (file === '') saved = await copyCluster();
  else if (file === '-' || statSync(file).isFIFO() || (await isPlainSnapshot(file)))
    saved = await importFrom(file);
  else {
    const source = await localSourceOf(file, flags, []);
    if (source === undefined)
      throw new Error(`${file} is neither a snapshot file nor a data directory`);
    saved = await withSnapshotOf(source, (snapshot) => importFrom(snapshot.file));
  }
  printBackups(flags, [saved]);
}

async function* contentOf(file: string): AsyncGenerator<Buffer> {
  yield* file === '-' ? process.stdin : createReadStream(file);
}

export async function runSchedule(given: string, flags: Flags, accepts = false): Promise<void> {
  const kit = await selectedKit(flags);
  const access = await accessOf(flags, kit);
  const settings = await settingsOf(given, flags, kit, 'save');
  const pause = await whyPaused(access, kit);
  if (pause !== undefined) return note(`${NO_BACKUP_TAKEN}: ${pause}`);
  const status = statusOf(settings, flags, kit);
  try {
    const { backup } = await run({
      access,
      openDestination: () => openWatched(settings.url),
      settings,
      accepts,
      isManual: isStartedByHand(kit),
      isForced: flags.bool('force'),
      status,
      note,
    });
    printBackups(flags, [backup]);
  } finally {
    status.close();
  }
}

function statusOf(
  settings: BackupSettings,
  flags: Flags,
  kit: SelectedKit | undefined,
): StatusSink {
  const file = statusFile(settings.statusFile);
  if (kit === undefined) return file;
  // The default file would be on the pod's read-only root file system.
  return (
    kitStatus(settings.url, flags, kit, note) ?? (flags.isGiven('status-file') ? file : NO_STATUS)
  );
}

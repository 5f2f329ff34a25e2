// `binnacle backup save`, `run` and `accept`: the commands that write a backup.
import { createReadStream, statSync } from 'node:fs';
import { importSnapshot, reserveSpace, run, save, statusFile } from '../../backup/index.ts';
import { NO_STATUS, type StatusSink } from '../../backup/status.ts';
import { nodeBackup } from '../../kubeadm/backup-settings.ts';
import type { SelectedKit } from '../../kubernetes/index.ts';
import type { Flags } from '../../terminal/flags.ts';
import { note } from '../../terminal/progress.ts';
import { kitStatus } from './kit-status.ts';
import { printBackups } from './list.ts';
import {
  accessOf,
  compressionOf,
  destinationOf,
  isStartedByHand,
  keyOf,
  prunesWhenFull,
  retentionOf,
  selectedKit,
} from './settings.ts';
import { openWatched } from './watched-destination.ts';

export async function runSave(given: string, flags: Flags): Promise<void> {
  const kit = await selectedKit(flags);
  const access = await accessOf(flags, kit);
  const key = await keyOf(flags, kit);
  const compression = compressionOf(flags, kit);
  using destination = await openWatched(destinationOf(given, kit));
  const file = flags.text('snapshot-file');
  const reserve = async (databaseBytes: number): Promise<void> => {
    await reserveSpace(destination, {
      prunesWhenFull: prunesWhenFull(destination.label, kit),
      verifies: kit?.backup?.verify !== false,
      owner: kit ?? access,
      databaseBytes,
      key,
      note,
    });
  };
  if (file !== '')
    await reserve(file === '-' ? flags.number('snapshot-bytes') : statSync(file).size);
  const saved =
    file === ''
      ? await save(access, destination, { reason: 'manual', key, compression, note, reserve })
      : await importSnapshot(contentOf(file), access, destination, { key, compression, note });
  printBackups(flags, [saved]);
}

async function* contentOf(file: string): AsyncGenerator<Uint8Array> {
  yield* file === '-' ? process.stdin : createReadStream(file);
}

export async function runSchedule(given: string, flags: Flags, accepts = false): Promise<void> {
  const kit = await selectedKit(flags);
  const access = await accessOf(flags, kit);
  const url = destinationOf(given, kit);
  const status = statusOf(url, flags, kit);
  try {
    const { backup } = await run({
      access,
      openDestination: () => openWatched(url),
      destinationLabel: url,
      readKey: () => keyOf(flags, kit),
      compression: compressionOf(flags, kit),
      retention: retentionOf(flags, kit),
      verify: !flags.bool('skip-verify') && kit?.backup?.verify !== false,
      accepts,
      prunesWhenFull: prunesWhenFull(url, kit),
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

function statusOf(url: string, flags: Flags, kit: SelectedKit | undefined): StatusSink {
  const isFileGiven = flags.isGiven('status-file');
  const node = nodeBackup();
  const isOfNode = node?.destination === url && !isFileGiven;
  const file = statusFile(isOfNode ? node.statusFile : flags.text('status-file'));
  if (kit === undefined) return file;
  // The default file would be on the pod's read-only root file system.
  return kitStatus(url, flags, kit, note) ?? (isFileGiven ? file : NO_STATUS);
}

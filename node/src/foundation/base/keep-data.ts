// Advice that discards data first says how to keep what may be the only copy.
import { shellWord } from './shell-word.ts';

/** For a member whose files are damaged or incomplete. */
export function salvageOrReplace(dataDir = 'DATA-DIR'): string {
  return `Keep the data directory, because it may hold the only copy: \`binnacle util salvage ${shellWord(dataDir)} --output salvaged.db\` saves its keys as a snapshot. If the other members have a quorum, remove this member from the cluster and add it again with an empty data directory. Otherwise, restore that snapshot or a backup; see docs/tasks/disaster-recovery.md#repair-a-damaged-database`;
}

/** Precedes the advice to delete a PersistentVolumeClaim. */
export const KEEP_VOLUME =
  'take a snapshot of the volume, which may hold the only copy of its data';

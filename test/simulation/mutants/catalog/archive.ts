// Bugs in continuous archiving and in replaying the archive.
import type { Mutant } from '../mutant.ts';

const common = { like: 'textbook', profiles: ['archive'] } as const;

export const archiveMutants: readonly Mutant[] = [
  {
    ...common,
    name: 'archive-of-uncommitted-entries',
    bug: 'Members serve the archiver entries that are not committed yet.',
    file: 'store/server/archive/log-source.ts',
    find: 'slice(fromIndex - 1, appliedIndex, maxBytes)',
    replace: 'slice(fromIndex - 1, this.memory.lastIndex, maxBytes)',
  },
  {
    ...common,
    name: 'archive-continued-by-index',
    profiles: ['mutants/scenarios/early-restore.json'],
    bug: 'The archiver continues a timeline whatever entry the cluster has at its last index.',
    file: 'operations/backup/archive/source.ts',
    find: "return isSame ? response : 'diverged';",
    replace: 'return response;',
  },
  {
    ...common,
    name: 'failed-upload-counted-as-archived',
    bug: 'The archiver moves on after an upload has failed.',
    file: 'operations/backup/archive/log-stream.ts',
    find: 'writeSegment(destination, segment, blocks, key));',
    replace: 'writeSegment(destination, segment, blocks, key)).catch(() => {});',
  },
  {
    ...common,
    name: 'archived-without-base-backup',
    bug: 'The archiver reports a restorable point before its timeline has a base backup.',
    file: 'operations/backup/archive/timeline-writer.ts',
    find: 'this.base === undefined ? 0 : timeMs;',
    replace: 'timeMs;',
  },
  {
    ...common,
    name: 'merge-drops-a-segment',
    bug: 'A merged segment lacks the entries of its last part.',
    file: 'operations/backup/archive/merge.ts',
    find: 'for (const segment of group) {',
    replace: 'for (const segment of group.slice(0, -1)) {',
  },
  {
    ...common,
    name: 'timestamp-ahead-of-its-entry',
    bug: 'A timestamp entry carries the end of its interval, so it promises writes that come after it.',
    file: 'store/server/archive/archiving.ts',
    find: 'const timeMs = this.nowMs();',
    replace: 'const timeMs = this.nowMs() + TIMESTAMP_INTERVAL_MS;',
  },
  {
    ...common,
    name: 'replay-skips-revocations',
    bug: 'A restore does not replay lease revocations.',
    file: 'store/member-data/replay.ts',
    find: 'this.applier.apply(request, false);',
    replace: 'if (request.leaseRevoke === undefined) this.applier.apply(request, false);',
  },
];

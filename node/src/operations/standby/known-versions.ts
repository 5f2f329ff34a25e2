// Keeps a standby from applying the entries of a later version, which it might apply differently.
import { timestampOf } from '../../store/apply/index.ts';
import { compareVersions, majorMinor } from '../../foundation/base/index.ts';
import { BackupError } from '../backup/errors.ts';
import { BINNACLE_VERSION } from '../../store/server-flags/index.ts';
import type { Entry } from '../../foundation/wire/gen/raft.ts';

const withoutPatch = (version: string): string => `${majorMinor(version)}.0`;

/**
 * A timestamp entry names the version of the entries before it, so they wait for it.
 * @throws BackupError Refused
 */
export async function* ofKnownVersions(batches: AsyncIterable<Entry[]>): AsyncGenerator<Entry[]> {
  let waiting: Entry[] = [];
  for await (const batch of batches) {
    let end = 0;
    let unknown: string | undefined;
    for (const [i, entry] of batch.entries()) {
      const timestamp = timestampOf(entry);
      if (timestamp === undefined) continue;
      const { version = BINNACLE_VERSION } = timestamp;
      if (compareVersions(withoutPatch(version), withoutPatch(BINNACLE_VERSION)) > 0) {
        unknown = version;
        break;
      }
      end = i + 1;
    }
    if (end > 0) yield waiting.splice(0).concat(batch.slice(0, end));
    if (unknown !== undefined)
      throw new BackupError(
        'Refused',
        `the source runs Binnacle ${unknown}, whose entries ${BINNACLE_VERSION} does not know. Upgrade the standby`,
      );
    waiting = waiting.concat(batch.slice(end));
  }
  if (waiting.length > 0) yield waiting;
}

// Distinguishes damaged data from other failures, and describes how to recover from it.
import {
  AssertionError,
  DataLossError,
  codeOf,
  shellWord,
} from '../../../foundation/base/index.ts';
import { BackendUnsupportedError } from '../../storage/index.ts';
import { DecodeError } from '../../../foundation/wire/index.ts';
import { LostDatabaseError, type ServerConfig } from '../../server-flags/index.ts';

const KINDS = [
  DataLossError,
  LostDatabaseError,
  BackendUnsupportedError,
  DecodeError,
  AssertionError,
  SyntaxError,
];

/** Whether an error from reading the database means that the file is damaged. */
export const isDamage = (error: unknown): boolean =>
  KINDS.some((kind) => error instanceof kind) || codeOf(error) === 'EIO';

/** What to do about a damaged database that has not been rebuilt. */
export function remedy({ dataCheck, dataDir }: ServerConfig, hasPeers: boolean): string {
  const salvage = `\`binnacle util salvage ${shellWord(dataDir)} --output salvaged.db\``;
  if (!hasPeers)
    return `No other member has a copy, so copy the data directory before you restore over it. Restore the newest backup or archive point (\`binnacle backup list\` shows them), or stop the member and run ${salvage}, which saves the readable keys and lists the lost ones`;
  const rebuild = dataCheck
    ? 'It is rebuilt as soon as another member provides an intact copy, so start any member that is down'
    : 'Start all members with --data-check to rebuild it automatically';
  return `${rebuild}. If all members are damaged, stop them and pass all their data directories to ${salvage}. If the others run etcd and have a quorum, keep a copy of the data directory, remove this member, and add it again with an empty data directory`;
}

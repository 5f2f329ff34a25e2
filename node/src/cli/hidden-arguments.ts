// The pod's side of terminal/hidden-arguments.ts.
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { UsageError } from '../terminal/errors.ts';
import { HIDDEN, HIDDEN_ARGUMENTS } from '../terminal/hidden-arguments.ts';
import { orExit } from './lifecycle.ts';

const PREFIX = `binnacle-${HIDDEN_ARGUMENTS}-`;
/** A file is left behind if kubectl fails between the two calls. */
const ABANDONED_MS = 10 * 60_000;

/** A pod's /dev/shm is in memory, and writable even if its root file system is not. */
const directory = (): string => (fs.existsSync('/dev/shm') ? '/dev/shm' : tmpdir());

function pathOf(id: string): string {
  if (!/^[\da-f-]{36}$/.test(id))
    throw new UsageError(`${HIDDEN_ARGUMENTS} needs an ID; only kubectl binnacle runs it`);
  return join(directory(), PREFIX + id);
}

/** Stores the list and exits, or replaces the process's arguments with the complete command. */
export async function applyHiddenArguments(): Promise<void> {
  const [id = '', ...command] = process.argv.slice(3);
  const list = command.length === 0 ? await text(process.stdin) : undefined;
  orExit(() => {
    if (list === undefined) process.argv.splice(2, Infinity, ...withHidden(id, command));
    else saveHidden(id, list);
  });
  if (list !== undefined) process.exit();
}

function saveHidden(id: string, list: string): void {
  for (const path of fs.globSync(join(directory(), `${PREFIX}*`))) {
    const stats = fs.statSync(path, { throwIfNoEntry: false });
    if (stats?.uid === process.getuid?.() && Date.now() - (stats?.mtimeMs ?? 0) > ABANDONED_MS)
      fs.rmSync(path, { force: true });
  }
  fs.writeFileSync(pathOf(id), list, { mode: 0o600, flag: 'wx' });
}

/** Deletes the stored list. */
function withHidden(id: string, args: readonly string[]): string[] {
  const path = pathOf(id);
  if (!fs.existsSync(path))
    throw new Error('the password is no longer in this container; run the command again');
  const secrets = JSON.parse(fs.readFileSync(path, 'utf8')) as string[]; // written by the plugin
  fs.rmSync(path);
  return args.map((word) => (word === HIDDEN ? String(secrets.shift()) : word));
}

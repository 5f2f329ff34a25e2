// The other servers that this version shares clusters with.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { oracle } from './oracle.ts';

const COMPAT = join(import.meta.dirname, '../compat');

/** Installs it on first use. Undefined without the full Git history. */
export function lastRelease(): Promise<string | undefined> {
  const commit = readFileSync(join(COMPAT, 'releases.txt'), 'utf8').split(' ', 1);
  return promisify(execFile)(join(COMPAT, 'install.sh'), commit).then(
    ({ stdout }) => join(stdout.trim(), 'node/bin/binnacle'),
    () => undefined,
  );
}

/** Each returns the program's path, or undefined if it is not available. */
export const OTHER_SERVERS = {
  'etcd 3.5': () => oracle('etcd-3.5'),
  'etcd 3.6': () => oracle('etcd-last-release'),
  'etcd 3.7': () => oracle('etcd'),
  'the last release': lastRelease,
};

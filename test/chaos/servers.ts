// The other servers that this version shares clusters with.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { oracle } from '../integration/support/oracle.ts';

const LAST_RELEASE = '3c3bd797';

/** Installs it on first use. Undefined without the full Git history. */
export function lastRelease(): string | undefined {
  const script = join(import.meta.dirname, '../compat/install.sh');
  const { status, stdout } = spawnSync(script, [LAST_RELEASE], { encoding: 'utf8' });
  return status === 0 ? join(stdout.trim(), 'node/bin/binnacle') : undefined;
}

/** Each returns the program's path, or undefined if it is not available. */
export const OTHER_SERVERS = {
  'etcd 3.5': () => oracle('etcd-3.5'),
  'etcd 3.6': () => oracle('etcd-last-release'),
  'etcd 3.7': () => oracle('etcd'),
  'the last release': lastRelease,
};

// The newest release in test/compat, from which upgrades are tested.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory } from '../support/paths.ts';

/** Installs it unless it is in the cache. @returns its directory */
export function lastRelease(): string {
  const compat = join(repositoryDirectory, 'test/compat');
  const [commit = ''] = readFileSync(join(compat, 'releases.txt'), 'utf8').split(' ');
  return execFileSync(join(compat, 'install.sh'), [commit], { encoding: 'utf8' }).trim();
}

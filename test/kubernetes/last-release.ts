// The newest release in test/compat, from which upgrades are tested.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory } from '../support/paths.ts';

const COMPAT = join(repositoryDirectory, 'test/compat');

/**
 * Installs it unless it is in the cache.
 * @returns its directory
 */
export const release = (commit: string): string =>
  execFileSync(join(COMPAT, 'install.sh'), [commit], { encoding: 'utf8' }).trim();

export const lastRelease = (): string =>
  release(readFileSync(join(COMPAT, 'releases.txt'), 'utf8').split(' ')[0] ?? '');

// Identifies the source of a build: its version, commit and timestamp.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROJECT } from './paths.ts';
import { Problem } from './problem.ts';

export interface Source {
  readonly version: string;
  /** The commit, with `-changed` appended if the working tree is dirty. */
  readonly revision: string;
  readonly epochSeconds: number;
}

/**
 * Uses SOURCE_DATE_EPOCH (reproducible-builds.org) or the last commit's time, so builds are
 * reproducible.
 */
export function sourceOf(): Source {
  const { version } = JSON.parse(readFileSync(join(PROJECT, 'package.json'), 'utf8')) as {
    version: string;
  };
  const epoch =
    process.env['SOURCE_DATE_EPOCH'] ?? (git(PROJECT, 'log', '-1', '--format=%ct') || '0');
  if (!/^\d+$/.test(epoch))
    throw new Problem(`SOURCE_DATE_EPOCH=${epoch}: must be a Unix timestamp in seconds`);
  return { version, revision: revisionOf(PROJECT), epochSeconds: Number(epoch) };
}

export function revisionOf(clone: string): string {
  const revision = git(clone, 'rev-parse', 'HEAD');
  if (revision === '') return 'unknown';
  return git(clone, 'status', '--porcelain') === '' ? revision : `${revision}-changed`;
}

const git = (directory: string, ...args: string[]): string =>
  spawnSync('git', ['-C', directory, ...args], { encoding: 'utf8' }).stdout?.trim() ?? '';

// Writes the npm package's server bundle to a directory.
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundle } from '../bundle.ts';
import { PROJECT } from './paths.ts';

/**
 * @param directory is emptied first
 * @returns the bundled packages
 */
export async function writeServer(directory: string): Promise<readonly string[]> {
  const { files, packages } = await bundle('package');
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  for (const [name, contents] of files) writeFileSync(join(directory, name), contents);
  // `kubectl binnacle takeover` renders it, to check an upgrade before it changes anything.
  const chart = join(directory, 'binnacle-chart.tgz');
  execFileSync('tar', ['-czf', chart, '-C', join(PROJECT, 'helm'), 'binnacle']);
  return packages;
}

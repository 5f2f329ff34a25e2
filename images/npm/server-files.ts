// Writes the npm package's server bundle to a directory.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundle } from '../bundle.ts';

/**
 * @param directory is emptied first
 * @returns the bundled packages
 */
export async function writeServer(directory: string): Promise<readonly string[]> {
  const { files, packages } = await bundle('package');
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  for (const [name, contents] of files) writeFileSync(join(directory, name), contents);
  return packages;
}

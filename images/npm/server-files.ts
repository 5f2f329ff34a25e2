// Writes the npm package's server bundle to a directory.
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { create } from 'tar';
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
  writeFileSync(join(directory, 'binnacle-chart.tgz'), await chartArchive());
  return packages;
}

/** The same bytes on every machine. It is not compressed, because versions of zlib differ. */
async function chartArchive(): Promise<Buffer> {
  const cwd = join(PROJECT, 'helm');
  const paths = readdirSync(join(cwd, 'binnacle'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(cwd, join(parentPath, name)));
  const archive = create({ cwd, portable: true, mtime: new Date(0) }, paths.sort());
  return gzipSync(await buffer(archive), { level: 0 });
}

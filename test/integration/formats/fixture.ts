// A fixture is a compressed tar file of what a release stored. See test/compat/README.md.
import { execFile } from 'node:child_process';
import { createReadStream, createWriteStream, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { constants, createZstdCompress, createZstdDecompress } from 'node:zlib';
import { repositoryDirectory } from '../../support/paths.ts';

/** The commit of each format version, starting with version 1. */
export const COMMITS = readFileSync(join(repositoryDirectory, 'test/compat/releases.txt'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => line.split(' ')[0]!)
  .toReversed();

/** The format version that added each part. */
export const SINCE = {
  limits: 2,
  audit: 2,
  archive: 3,
  checkpoint: 3,
  checksums: 4,
  clients: 4,
  staticPods: 4,
  compression: 9,
  joined: 10,
  standby: 11,
};

export const ROOT = { user: 'root', password: 'secret' };

/** The address of a local cluster is immutable, so each has its own. */
export function siteOf(format: number, name: 'east' | 'west') {
  const clientPort = name === 'east' ? 12479 : 12579;
  const local = { host: `127.0.61.${format}`, clientPort, peerPort: clientPort + 1 };
  return { local, endpoint: `http://${local.host}:${clientPort}` };
}

/** What the release returned, which the fixture has in `expected.json`. */
export interface Expected {
  /** The dump of `member`. */
  member: string[];
  /** The dump at the time of the backups. */
  backedUp: string[];
  /** The names of the backups in `backups`. The first one uses the most features. */
  backups: string[];
  /** The dump at the end of `archive`. */
  archived?: string[];
  /** The output of `audit print`. */
  audit?: string;
  /** The dump of `checkpointed`. */
  checkpointed?: string[];
  /** The IDs of the members that `joining` was about to join. */
  joined?: string[];
  /** The dump of `east` before it stepped down for `west`. */
  steppedDown?: string[];
}

const pathOf = (format: number): string =>
  join(import.meta.dirname, `testdata/format-${format}.tar.zst`);

const tar = (...args: string[]) => promisify(execFile)('tar', args);

/** Requires GNU tar. */
export async function pack(format: number, directory: string): Promise<void> {
  const file = `${directory}.tar`;
  const flags = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner'];
  await tar('-cf', file, ...flags, '-C', directory, '.');
  if (readFileSync(file).includes(directory))
    throw new Error(`a file in ${directory} contains that path, so it cannot be a fixture`);
  const compress = createZstdCompress({ params: { [constants.ZSTD_c_compressionLevel]: 19 } });
  await pipeline(createReadStream(file), compress, createWriteStream(pathOf(format)));
  rmSync(file);
}

export async function unpack(format: number, directory: string): Promise<Expected> {
  const file = join(directory, 'fixture.tar');
  await pipeline(createReadStream(pathOf(format)), createZstdDecompress(), createWriteStream(file));
  await tar('-xf', file, '-C', directory);
  return JSON.parse(readFileSync(join(directory, 'expected.json'), 'utf8')) as Expected;
}

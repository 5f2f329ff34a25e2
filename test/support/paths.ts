/**
 * Paths of the reference tools, the server under test, and scratch directories.
 *
 *   BINNACLE_CACHE  the build and download cache (default ~/.cache/binnacle)
 *   BINNACLE_BIN    the server under test (default node_modules/.bin/binnacle). Set it to etcd to
 *                   validate the tests
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { cacheDirectory } from '../../node/src/foundation/platform/testing/cache.ts';

export const repositoryDirectory = resolve(import.meta.dirname, '../..');
export const conformanceDirectory = join(repositoryDirectory, 'test/conformance');

export { cacheDirectory };

/** Must accept etcd's flags. */
export const serverBinary = resolve(
  process.env['BINNACLE_BIN'] ?? join(repositoryDirectory, 'node_modules/.bin/binnacle'),
);

/** The path of a program that build-oracles.sh builds. */
export function oracle(
  name:
    | 'etcd'
    | 'etcd-last-release'
    | 'etcdctl'
    | 'etcdutl'
    | 'bbolt'
    | 'benchmark'
    | 'behaviour.test'
    | 'e2e.test'
    | 'robustness.test'
    | 'helm'
    | 'helm4'
    | 'argo'
    | 'writer'
    | 'versitygw'
    | 'cert-manager'
    | 'cosign'
    | 'registry',
): string {
  const directory = join(cacheDirectory, 'bin');
  // The others decide what is right, so they must have the pinned version.
  return name === 'helm' ? findProgram(name, directory) : join(directory, name);
}

/** The program in `directory`, or else on PATH. If it is in neither, the path in `directory`. */
export function findProgram(name: string, directory: string): string {
  const paths = [directory, ...(process.env['PATH']?.split(delimiter) ?? [])].filter(Boolean);
  return join(paths.find((each) => existsSync(join(each, name))) ?? directory, name);
}

/** Creates the directory if necessary. */
export function cacheSubdirectory(name: string): string {
  const directory = join(cacheDirectory, name);
  mkdirSync(directory, { recursive: true });
  return directory;
}

const scratchDirectories: string[] = [];

/** Creates an empty directory, which is kept for inspection if a test fails. */
export function scratchDirectory(purpose: string): string {
  const directory = mkdtempSync(join(tmpdir(), `binnacle-${purpose}-`));
  scratchDirectories.push(directory);
  return directory;
}

export function removeScratchDirectories(): void {
  for (const directory of scratchDirectories) rmSync(directory, { recursive: true, force: true });
}

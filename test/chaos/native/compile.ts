// Builds the C helpers for these tests with the local compiler.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const FLAGS = ['-std=gnu23', '-O2', '-Wall', '-Wextra', '-Werror'];
const SOURCES = {
  'lossy-disk.so': {
    files: ['lossy-disk.c', 'lossy-files.c', 'lossy-names.c'],
    flags: ['-shared', '-fPIC', '-ldl', '-lpthread'],
  },
  'bad-network': { files: ['bad-network.c'], flags: [] },
} as const;

/** Returns the reason if nothing can be compiled here. */
export function noCompiler(): string | undefined {
  const { status } = spawnSync('gcc', ['--version']);
  return status === 0 ? undefined : 'no C compiler: install GCC 16';
}

export interface Built extends Disposable {
  readonly path: string;
  /** Deletes the file. Running processes are not affected. */
  remove(): void;
}

/** @throws Error with gcc's output */
export function compile(name: keyof typeof SOURCES): Built {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-native-'));
  const remove = (): void => rmSync(directory, { recursive: true, force: true });
  const path = join(directory, name);
  const { files, flags } = SOURCES[name];
  const sources = files.map((file) => fileURLToPath(new URL(file, import.meta.url)));
  const { status, stderr } = spawnSync('gcc', [...FLAGS, '-o', path, ...sources, ...flags]);
  if (status !== 0) {
    remove();
    throw new Error(`gcc exited with status ${status}: ${stderr?.toString()}`);
  }
  return { path, remove, [Symbol.dispose]: remove };
}

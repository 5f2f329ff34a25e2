// Stored inputs. A corpus is one file per target, with one base64 input per line. Each crasher has
// a file of its own, named after its content, so that `--replay` can take it.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const DIRECTORY = fileURLToPath(new URL('..', import.meta.url));
export const CORPUS_DIRECTORY = join(DIRECTORY, 'corpus');
export const CRASHES_DIRECTORY = join(DIRECTORY, 'crashes');

export interface StoredInput {
  readonly path: string;
  readonly input: Uint8Array;
}

export const corpusFileName = (target: string): string => `${target}.base64`;

export function storedCorpus(target: string): StoredInput[] {
  const file = join(CORPUS_DIRECTORY, corpusFileName(target));
  if (!existsSync(file)) return [];
  // Every input ends with a newline, so an empty line is the empty input.
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line, index) => ({
    path: `${file}:${index + 1}`,
    input: new Uint8Array(Buffer.from(line, 'base64')),
  }));
}

/** Inputs that once broke the target. */
export function storedCrashers(target: string): StoredInput[] {
  return readdirSync(CRASHES_DIRECTORY)
    .filter((name) => name.replace(/-[0-9a-f]+$/, '') === target)
    .sort()
    .map((name) => join(CRASHES_DIRECTORY, name))
    .map((path) => ({ path, input: new Uint8Array(readFileSync(path)) }));
}

export function nameOf(input: Uint8Array): string {
  return createHash('sha256').update(input).digest('hex').slice(0, 16);
}

/** Replaces the target's corpus. Lines are sorted to keep diffs small. */
export function saveCorpus(target: string, inputs: readonly Uint8Array[]): void {
  const lines = inputs.map((input) => `${Buffer.from(input).toString('base64')}\n`);
  writeFileSync(join(CORPUS_DIRECTORY, corpusFileName(target)), lines.sort().join(''));
}

/** Returns the path of the new file. */
export function saveCrasher(directory: string, target: string, input: Uint8Array): string {
  mkdirSync(directory, { recursive: true });
  const path = join(directory, `${target}-${nameOf(input)}`);
  writeFileSync(path, input);
  return path;
}

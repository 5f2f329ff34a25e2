// Replays the corpus and every past crash through each target.
import { readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { execute } from './engine/execute.ts';
import {
  CORPUS_DIRECTORY,
  CRASHES_DIRECTORY,
  corpusFileName,
  storedCorpus,
  storedCrashers,
} from './engine/files.ts';
import { TARGETS } from './targets/index.ts';

const names = Object.keys(TARGETS);

describe.each(names)('%s', (name) => {
  test('holds on its corpus, its seeds and what once broke it', async () => {
    const { target } = await TARGETS[name]!();
    expect(target.name).toBe(name);
    const stored = [...storedCorpus(name), ...storedCrashers(name)];
    const seeds = target.seeds().map((input, i) => ({ path: `seed ${i}`, input }));
    expect(seeds.length).toBeGreaterThan(0);
    for (const { path, input } of [...stored, ...seeds]) {
      const failure = await execute(target, input);
      if (failure !== undefined) throw new Error(path, { cause: failure.error });
    }
  });

  test('keeps no input longer than it would read', async () => {
    const { target } = await TARGETS[name]!();
    const long = storedCorpus(name).filter(({ input }) => input.length > target.maxBytes);
    expect(long.map(({ path }) => path)).toEqual([]);
  });
});

test('every stored input belongs to a target', () => {
  const files = names.map(corpusFileName);
  expect(readdirSync(CORPUS_DIRECTORY).filter((name) => !files.includes(name))).toEqual([]);
  const owned = names.flatMap((name) => storedCrashers(name)).length;
  expect(readdirSync(CRASHES_DIRECTORY).filter((name) => !name.startsWith('.'))).toHaveLength(
    owned,
  );
});

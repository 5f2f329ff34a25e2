import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { MUTANTS } from './catalog.ts';
import { sourceUrl } from './hook.ts';
import { mutate, StaleMutantError, type Mutant } from './mutant.ts';

const sourceOf = (mutant: Mutant): string => readFileSync(fileURLToPath(sourceUrl(mutant)), 'utf8');

test.each(MUTANTS.map((mutant) => [mutant.name, mutant] as const))(
  '%s matches the current source, and the result can be loaded',
  (_name, mutant) => {
    const mutated = mutate(mutant, sourceOf(mutant));
    expect(mutated).not.toBe(sourceOf(mutant));
    expect(() => stripTypeScriptTypes(mutated)).not.toThrow();
    // A patch is not type-checked, so a renamed field would silently disable it.
    for (const [, field] of mutant.replace.matchAll(/\bthis\.(\w+)/g))
      expect(sourceOf(mutant), `this.${field}`).toMatch(new RegExp(`\\b${field}\\b`));
  },
);

test('each mutant has a unique name and produces a unique source', () => {
  expect(new Set(MUTANTS.map((mutant) => mutant.name)).size).toBe(MUTANTS.length);
  const mutated = MUTANTS.map((mutant) => mutate(mutant, sourceOf(mutant)));
  expect(new Set(mutated).size).toBe(MUTANTS.length);
});

test('an outdated mutant reports its name and file', () => {
  const [mutant] = MUTANTS as [Mutant];
  const stale = { ...mutant, find: 'nothing like this' };
  expect(() => mutate(stale, sourceOf(mutant))).toThrow(StaleMutantError);
  expect(() => mutate(stale, sourceOf(mutant))).toThrow(
    `the text that mutant ${mutant.name} replaces stands 0 times in node/src/${mutant.file}`,
  );
  expect(() => mutate({ ...mutant, find: '\n' }, 'a\nb\nc')).toThrow('stands 2 times');
});

test('a process that installs a mutant runs the mutated source', () => {
  const program = `
    import { install } from ${JSON.stringify(new URL('hook.ts', import.meta.url).href)};
    import { MUTANTS } from ${JSON.stringify(new URL('catalog.ts', import.meta.url).href)};
    const raft = ${JSON.stringify(new URL('../../../node/src/store/raft/index.ts', import.meta.url).href)};
    if (process.argv[1] === 'mutated') install(MUTANTS.find(({ name }) => name === 'conflict-kept'));
    const log = new (await import(raft)).Log();
    for (const term of [5, 7]) log.merge([{ index: 1, term, data: new Uint8Array() }]);
    console.log(String(log.term(1)));
  `;
  const run = (...args: string[]): string =>
    execFileSync(process.execPath, ['--input-type=module', '--eval', program, ...args], {
      encoding: 'utf8',
    }).trim();
  expect(run()).toBe('7');
  expect(run('mutated')).toBe('5');
});

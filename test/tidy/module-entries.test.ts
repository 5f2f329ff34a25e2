// Modules import each other through their entry points. Tests may import any file.
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { LIBRARIES, MODULE_ENTRIES } from './module-entries.ts';
import { moduleOf } from './modules.ts';
import { importsOf, isTest, sources } from './tree.ts';

const isTestDouble = (path: string): boolean => /(?<!\/tools)\/testing(\/|\.ts$)/.test(path);

/** The imports that bypass the index of another module. */
const direct = sources
  .filter((path) => moduleOf(path) !== undefined && !isTest(path) && !isTestDouble(path))
  .flatMap((path) =>
    importsOf(path).flatMap((target) => {
      const module = moduleOf(target);
      if (module === undefined || module.name === moduleOf(path)?.name) return [];
      const file = posix.relative(module.directory, target);
      if (file === 'index.ts' || LIBRARIES.includes(module.name)) return [];
      return { path, entry: `${module.name}/${file}` };
    }),
  );

const declared = Object.entries(MODULE_ENTRIES).flatMap(([name, files]) =>
  files.map((file) => `${name}/${file}`),
);

test('modules import only the entry points of other modules', () => {
  expect(direct.filter(({ entry }) => !declared.includes(entry))).toEqual([]);
});

test('every declared entry point is imported', () => {
  expect(declared.filter((one) => !direct.some(({ entry }) => entry === one))).toEqual([]);
});

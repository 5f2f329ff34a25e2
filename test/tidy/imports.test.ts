// Imports follow the layers in docs/design/architecture.md. The compiler enforces each module's
// tsconfig references; this checks those references, the tests and the other directories.
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { ENTRIES } from './entry-points.ts';
import { DIRECTORIES, MODULES } from './import-rules.ts';
import { moduleOf, modules, referencesOf } from './modules.ts';
import {
  importsOf,
  isTest,
  linesOf,
  sources,
  specifiersOf,
  textOf,
  typescriptFiles,
} from './tree.ts';

/** For all tests. */
const TEST_HELPERS = /^(node\/src\/foundation\/platform\/testing|test\/support)\//;

function placeOf(path: string): string {
  const module = moduleOf(path)?.name;
  if (module !== undefined) return module;
  return (
    /^(test\/[^/]+|node\/(?:proto|reference)|infra|images\/npm|images)\//.exec(path)?.[1] ?? '.'
  );
}

test('every source directory has an import rule', () => {
  const unknown = new Set(
    sources.map(placeOf).filter((place) => !(place in MODULES) && !(place in DIRECTORIES)),
  );
  expect([...unknown]).toEqual([]);
});

test.each(Object.keys(MODULES))('%s references only the modules that it may import', (module) => {
  const path = `${modules.find(({ name }) => name === module)?.directory}/tsconfig.json`;
  const listed = referencesOf(path).map((reference) => posix.basename(reference));
  expect(MODULES[module]).toEqual(expect.arrayContaining(listed));
});

/** One line per module, top down, with the imports that no other arrow implies. */
function diagram(): string {
  const below = new Map<string, Set<string>>();
  const reach = (module: string): Set<string> => {
    if (!below.has(module))
      below.set(module, new Set(MODULES[module]!.flatMap((one) => [one, ...reach(one)])));
    return below.get(module)!;
  };
  const topDown = (a: string, b: string) => reach(b).size - reach(a).size || a.localeCompare(b);
  const lines = Object.entries(MODULES)
    .sort(([a], [b]) => topDown(a, b))
    .map(([module, imports]) => {
      const direct = imports.filter((one) => !imports.some((other) => reach(other).has(one)));
      if (direct.length === 0) return module;
      return `${module.padEnd(15)}──► ${direct.sort(topDown).join('  ')}`;
    });
  return `${lines.join('\n')}\n`;
}

test('the diagram on the architecture page shows these rules', () => {
  const page = textOf('docs/design/architecture.md');
  expect(/## Module dependencies\n[^]*?```\n([^]*?)```/.exec(page)?.[1]).toBe(diagram());
});

test.each(Object.keys(MODULES))('%s has at most 15,000 hand-written lines', (module) => {
  const lines = sources
    .filter((path) => placeOf(path) === module && !isTest(path))
    .reduce((sum, path) => sum + linesOf(path).length - 1, 0);
  expect(lines).toBeLessThanOrEqual(15_000);
});

test('imports go one way, in tests too', () => {
  const wrong = typescriptFiles.flatMap((path) => {
    const place = placeOf(path);
    const allowed = MODULES[place] ?? DIRECTORIES[place] ?? [];
    return importsOf(path)
      .filter((target) => target.endsWith('.ts') && placeOf(target) !== place)
      .filter((target) => !allowed.includes(placeOf(target)))
      .filter((target) => !(isTest(path) && placeOf(target) === 'testing'))
      .filter((target) => !(path.startsWith('test/') && TEST_HELPERS.test(target)))
      .map((target) => `${path} imports ${target}`);
  });
  expect(wrong).toEqual([]);
});

test('nothing in node imports from infra', () => {
  const wrong = typescriptFiles
    .filter((path) => path.startsWith('node/'))
    .flatMap((path) => importsOf(path).map((target) => ({ path, target })))
    .filter(({ target }) => target.startsWith('infra/'));
  expect(wrong).toEqual([]);
});

test('only tests import from testing/ directories', () => {
  const mayTest = (path: string): boolean =>
    isTest(path) || path.includes('/testing/') || path.startsWith('test/');
  const wrong = sources
    .filter((path) => !mayTest(path))
    .flatMap((path) => importsOf(path).map((target) => ({ path, target })))
    .filter(({ target }) => target.includes('/testing/') || target.endsWith('/testing.ts'))
    .filter(({ path }) => !/\/(simulation|transcript)\//.test(path));
  expect(wrong).toEqual([]);
});

test('every file is imported or started by something', () => {
  const imported = new Set(sources.flatMap(importsOf));
  const dead = sources.filter((path) => !imported.has(path) && !isTest(path) && !ENTRIES.has(path));
  expect(dead).toEqual([]);
});

test('every listed entry exists', () => {
  expect([...ENTRIES.keys()].filter((path) => !sources.includes(path))).toEqual([]);
});

test('there are no import cycles', () => {
  expect(cycles(new Map(sources.map((path) => [path, valueImportsOf(path)])))).toEqual([]);
});

/** Files that are part of a cycle of type imports by design, and the reason. */
const MUTUAL_TYPES = new Map([
  ['node/src/foundation/client/client.ts', 'Client.session() and Session.client are both public'],
  [
    'node/src/store/rpc/h2/connection.ts',
    'a connection and its streams call each other for each frame',
  ],
]);

test('product code has no cycles of type imports either', () => {
  const product = sources.filter((path) => !path.startsWith('test/'));
  const importsAndTypesOf = (path: string): string[] => [
    ...valueImportsOf(path),
    ...importsOf(path).filter((target) => !MUTUAL_TYPES.has(target)),
  ];
  expect(cycles(new Map(product.map((path) => [path, importsAndTypesOf(path)])))).toEqual([]);
});

test('no module loads a file of another by its URL, which these rules cannot see', () => {
  const wrong = sources
    .filter((path) => placeOf(path) in MODULES && !isTest(path))
    .flatMap((path) =>
      [...textOf(path).matchAll(/new URL\(\s*'(\.[^']*\.ts)'/g)]
        .map(([, url]) => posix.join(posix.dirname(path), url!))
        .filter((target) => placeOf(target) !== placeOf(path))
        .map((target) => `${path} loads ${target}`),
    );
  expect(wrong).toEqual([]);
});

/** Imports that still exist at run time. */
function valueImportsOf(path: string): string[] {
  const types = new Set(
    [...textOf(path).matchAll(/^(?:import|export) type [^;]*? from '(?<from>[^']+)';/gm)].map(
      (match) => match.groups?.['from'],
    ),
  );
  const written = specifiersOf(path);
  const all = importsOf(path);
  return all.filter((_, i) => !types.has(written[i]));
}

/** Returns the cycles that a depth-first search finds. */
function cycles(graph: ReadonlyMap<string, readonly string[]>): string[][] {
  const done = new Set<string>();
  const trail: string[] = [];
  const found: string[][] = [];
  const visit = (path: string): void => {
    const at = trail.indexOf(path);
    if (at >= 0) found.push([...trail.slice(at), path]);
    if (at >= 0 || done.has(path)) return;
    trail.push(path);
    for (const target of graph.get(path) ?? []) visit(target);
    trail.pop();
    done.add(path);
  };
  for (const path of graph.keys()) visit(path);
  return found;
}

test('a cycle is detected', () => {
  const graph = new Map([
    ['a', ['b']],
    ['b', ['c']],
    ['c', ['b']],
  ]);
  expect(cycles(graph)).toEqual([['b', 'c', 'b']]);
});

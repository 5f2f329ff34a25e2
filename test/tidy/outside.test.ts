// Every dependency has a documented reason, and no file depends on a particular machine.
import { expect, test } from 'vitest';
import { allFiles, linesOf, textOf } from './tree.ts';

interface Manifest {
  dependencies?: Record<string, string>;
  devDependencies?: Record<string, string>;
}

const manifests = ['package.json', 'node/package.json'];

function packagesOf(path: string): [name: string, version: string][] {
  const manifest = JSON.parse(textOf(path)) as Manifest;
  return Object.entries({ ...manifest.dependencies, ...manifest.devDependencies });
}

test('each dependency has its reason in docs/design/dependencies.md, and each line its dependency', () => {
  const used = new Set(manifests.flatMap((path) => packagesOf(path).map(([name]) => name)));
  const decided = [...textOf('docs/design/dependencies.md').matchAll(/^\| `(?<name>[^`]+)`/gm)].map(
    (match) => match.groups?.['name'],
  );
  expect([...used].sort()).toEqual(decided.toSorted());
});

test('versions are exact, and the same in every workspace', () => {
  const versions = new Map<string, string>();
  for (const [name, version] of manifests.flatMap(packagesOf)) {
    expect(version, name).toMatch(/^(npm:.+@)?\d+\.\d+\.\d+$/);
    expect(versions.get(name) ?? version, name).toBe(version);
    versions.set(name, version);
  }
});

/**
 * Machine-specific paths, and registry hosts that a lock file or script could pick up from local
 * settings.
 */
const OF_ONE_MACHINE = [
  /(?<![\w.$}/~-])\/(work|root|home|Users)\/[\w.]/,
  /\/tmp\/[a-z]/,
  /https?:\/\/[\w.-]*(registry|proxy|mirror|artifactory|nexus)[\w.-]*[/:]/,
];

/** Where such a path is part of what is being tested or documented. */
const ALLOWED_PATHS = new Set(['test/tidy/outside.test.ts', 'LICENSE']);

test('no file contains a machine-specific path or registry host', () => {
  const wrong = allFiles
    .filter((path) => !ALLOWED_PATHS.has(path))
    .flatMap((path) =>
      linesOf(path).flatMap((line, i) =>
        OF_ONE_MACHINE.some((pattern) => pattern.test(line))
          ? [`${path}:${i + 1}: ${line.trim().slice(0, 120)}`]
          : [],
      ),
    );
  expect(wrong).toEqual([]);
});

test('no locked package puts its own `node` on the PATH of install scripts', () => {
  const { packages } = JSON.parse(textOf('package-lock.json')) as {
    packages: Record<string, { bin?: Record<string, string> }>;
  };
  const withNode = Object.keys(packages).filter((path) => packages[path]?.bin?.['node']);
  expect(withNode, 'delete their `bin` from package-lock.json').toEqual([]);
});

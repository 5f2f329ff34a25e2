// package.json states the version. Everything else reads it from there or is generated from it.
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { BINNACLE_VERSION } from '../../node/src/store/server-flags/index.ts';
import { allFiles, isTest, ROOT, textOf } from './tree.ts';

const versionOf = (path: string): string =>
  (JSON.parse(textOf(path)) as { version: string }).version;
const version = versionOf('package.json');

test('the server, the lock file and the Pulumi package have the version of package.json', () => {
  expect(BINNACLE_VERSION).toBe(version);
  expect(versionOf('package-lock.json')).toBe(version);
  expect(versionOf('infra/package.json'), 'run `npm run generate`').toBe(version);
});

/** What goes into the package, the images and the chart. */
const PRODUCT = ['node', 'infra', 'images', 'helm', 'package.json', 'package-lock.json'];

// An upgrade to the same version keeps the image tag, and so restarts no member.
test('a product that differs from the newest release has a higher version', ({ skip }) => {
  const [commit = '', released = ''] = textOf('test/compat/releases.txt').split(/\s/);
  expect(released).toMatch(/^\d+\.\d+\.\d+/);
  if (version.localeCompare(released, 'en', { numeric: true }) > 0) return;
  const git = (...args: string[]) =>
    spawnSync('git', [...args, '--', ...PRODUCT], { cwd: ROOT, encoding: 'utf8' });
  const changed = git('diff', '--name-only', commit);
  skip(changed.status !== 0, `the Git history does not have release ${commit}`);
  const paths = changed.stdout + git('ls-files', '--others', '--exclude-standard').stdout;
  const shipped = paths
    .split('\n')
    .filter((path) => path !== '' && !isTest(path) && !path.endsWith('.md'));
  expect(
    shipped,
    `${released} is released; run \`npm version minor --no-git-tag-version\``,
  ).toEqual([]);
});

test('the deployment tests upgrade from the newest release', () => {
  const [commit, released] = textOf('test/compat/releases.txt').split(/\s/);
  const text = textOf('test/e2e/cluster/releases.ts');
  expect(text).toContain(`'${released}': '${commit}'`);
  expect(text).toContain(`LAST_RELEASE = '${released}'`);
});

test('the first release in the changelog is this version', () => {
  expect(/^## (?!Unreleased$)(\S+)/m.exec(textOf('CHANGELOG.md'))?.[1]).toBe(version);
});

test('the examples in the manual name this version', () => {
  const named = /binnacle(?:(?:-client)?-(\d+\.\d+\.\d+)\.tgz|[:.](\d+\.\d+\.\d+))/g;
  const stale = allFiles
    .filter((path) => path.endsWith('.md') && path !== 'CHANGELOG.md')
    .flatMap((path) =>
      [...textOf(path).matchAll(named)]
        .filter(([, archive, tag]) => (archive ?? tag) !== version)
        .map(([text]) => `${path}: ${text}`),
    );
  expect(stale).toEqual([]);
});

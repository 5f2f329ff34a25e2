// The links, files and commands in the documentation must exist.
import { posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import { checkRunnable } from './runnable.ts';
import { allFiles, isThere, linesOf, textOf } from './tree.ts';
import { commandsIn, typedCommands } from './typed-commands.ts';

const pages = allFiles.filter((path) => path.endsWith('.md'));
const manual = pages.filter((path) => /^(README\.md|CONTRIBUTING\.md|docs\/|helm\/)/.test(path));

/** Removes code blocks, whose comments look like headings. */
const proseOf = (page: string): string => textOf(page).replaceAll(/^ *```[^]*?^ *```$/gm, '');

/** GitHub's anchor of a heading. */
function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\-_ ]/gu, '')
    .replaceAll(' ', '-');
}

function headingsOf(page: string): string[] {
  return [...proseOf(page).matchAll(/(?<=^#+ ).+|(?<=<a id=")[^"]+/gm)].map((match) =>
    anchorOf(match[0]),
  );
}

/** Relative links and images, as written: `path#anchor`. */
function linksOf(page: string): string[] {
  return [...proseOf(page).matchAll(/\]\((?<target>[^)\s]+)\)/g)]
    .map((match) => match.groups!['target']!)
    .filter((target) => !/^[a-z]+:/.test(target));
}

function isBroken(page: string, link: string): boolean {
  const [target = '', anchor] = link.split('#');
  const path = target === '' ? page : posix.join(posix.dirname(page), target).replace(/\/$/, '');
  if (!isThere(path)) return true;
  return anchor !== undefined && path.endsWith('.md') && !headingsOf(path).includes(anchor);
}

test('links point to existing files and headings', () => {
  const broken = pages.flatMap((page) =>
    linksOf(page)
      .filter((link) => isBroken(page, link))
      .map((link) => `${page}: ${link}`),
  );
  expect(broken).toEqual([]);
});

test('pages and headings that sources, scripts and messages refer to exist', () => {
  const named = allFiles
    .filter((path) => !path.startsWith('test/') && !pages.includes(path))
    .flatMap((path) =>
      linesOf(path).flatMap((line) =>
        (
          line.match(/(?<![\w./-])(docs|helm|images|infra|node)\/[\w./-]+\.md\b(#[\w-]+)?/g) ?? []
        ).map((page) => ({ path, page })),
      ),
    );
  expect(named.length).toBeGreaterThan(3);
  expect(named.filter(({ page }) => isBroken('README.md', page))).toEqual([]);
});

/**
 * Sources in backticks, with as much of their path as the page gives: `decide.ts`, `pod/decide.ts`.
 */
function sourcesNamedIn(page: string): string[] {
  return [...textOf(page).matchAll(/`(?<path>[\w./-]+\.(?:ts|go|c))`/g)].map(
    (match) => match.groups!['path']!,
  );
}

test('source files that a page refers to exist', () => {
  const missing = pages.flatMap((page) =>
    sourcesNamedIn(page)
      .filter((path) => !allFiles.some((file) => `/${file}`.endsWith(`/${path}`)))
      .map((path) => `${page}: ${path}`),
  );
  expect(missing).toEqual([]);
});

test('paths that the manual refers to exist', () => {
  const missing = manual.flatMap((page) =>
    [...proseOf(page).matchAll(/`(?<path>(\.ci|docs|helm|images|infra|node|test)\/[\w./-]+)`/g)]
      .map((match) => match.groups!['path']!)
      .filter((path) => !isThere(path) && !/\/[A-Z-]+\.\w+$/.test(path)) // CHECK-SEED.json is any
      .map((path) => `${page}: ${path}`),
  );
  expect(missing).toEqual([]);
});

describe('commands', () => {
  test.each(manual.map((page) => [page, typedCommands(textOf(page))] as const))(
    'in %s are valid',
    async (page, commands) => {
      const wrong: string[] = [];
      for (const { line, words } of commands)
        await checkRunnable(words).catch((error: unknown) => {
          wrong.push(
            `${page}:${line}: ${words.join(' ')}: ${(error as Error).message.split('\n')[0]}`,
          );
        });
      expect(wrong).toEqual([]);
    },
  );

  test('are extracted from code blocks and prose', () => {
    const page = [
      ...['Type `npm start`, not `npm`.', '```sh', '# a comment', 'a "b c" \\', "  'd' # e"],
      ...['f "$(g h)" <(i) 2>&1 | j > file && K=1 l', '```', '```console', '$ m', 'printed', '```'],
    ].join('\n');
    const found = typedCommands(page).map(({ line, words }) => `${line} ${words.join('_')}`);
    expect(found.sort()).toEqual(
      [...['1 npm_start', '2 a_b c_d', '2 f_…_…', '2 g_h', '2 i', '2 j', '2 K=1_l', '8 m']].sort(),
    );
  });

  test.each([
    ['binnacle ctl gett key', 'no command'],
    ['binnacle ctl get key --prefx', 'unknown flag'],
    ['binnacle --nam m1', 'unknown flag'],
    ['kubectl -n db exec binnacle-0 -- binnacle doktor', 'no command'],
    ['kubectl binnacle restore --plam', 'unknown flag'],
    ['kubectl -n db binnacle status', 'flags before the name of a plugin'],
    ['etcdctl endpoint sick', 'no command'],
    ['npm run strat', 'no script'],
    ['npm start -- --detached', 'unknown flag'],
    ['npm run sim -- --sead 7', 'reads no --sead'],
    ['npx vitest run --project units', 'no project'],
    ['node_modules/.bin/node test/none.ts', 'there is no test/none.ts'],
    ['helm install binnacle CHART --set tls.mode=plain,member=3', 'no key member'],
    ['pulumi config set --path tls.mod plain', 'no key tls.mod'],
  ])('that are invalid are reported: %s', async (text, reason) => {
    const [words = []] = commandsIn(text);
    await expect(checkRunnable(words)).rejects.toThrow(reason);
  });
});

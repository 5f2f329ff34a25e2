import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lockedNodes } from './node-binary.ts';
import { noticesOf } from './notices.ts';
import { NODE_LICENSE, PROJECT } from './paths.ts';

/** The notices of one package with these fields and files. */
function noticesWith(fields: object, files: Record<string, string> = {}): string {
  const root = mkdtempSync(join(tmpdir(), 'binnacle-notices-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'a'));
  const manifest = JSON.stringify({ name: 'a', version: '1.0.0', ...fields });
  for (const [name, text] of Object.entries({ ...files, 'package.json': manifest }))
    writeFileSync(join(root, 'a', name), text);
  return noticesOf(['a'], root);
}

test('has the license and notice files of a package, and none of its code', () => {
  const files = { 'Licence.md': 'the terms', 'NOTICE.txt': 'the credits', 'license.js': 'code' };
  expect(noticesWith({ license: 'Apache-2.0' }, files)).toMatch(
    /\na 1\.0\.0 \(Apache-2\.0\)\n=+\n\nthe terms\n\nthe credits\n$/,
  );
});

test.each([
  { author: 'The A Team' },
  { author: { name: 'The A Team' } },
  { contributors: [{ name: 'The A Team' }] },
])('without a license file, has the declared license and %j', (people) => {
  expect(noticesWith({ license: 'MIT', ...people }, { LICENSE: '\n' })).toContain(
    'Copyright (c) The A Team\n\nPermission is hereby granted',
  );
});

test('rejects a package with neither a license file nor an author', () => {
  expect(() => noticesWith({ license: 'MIT' })).toThrow(/a 1\.0\.0: it has neither/);
});

test.each(['ISC', '(MIT OR GPL-3.0-only)', 'MIT AND (Zlib OR MPL-2.0)'])(
  'accepts %s',
  (license) => {
    expect(noticesWith({ license }, { LICENSE: 'the terms' })).toContain(`(${license})`);
  },
);

test.each([
  undefined,
  'UNLICENSED',
  'GPL-3.0-only',
  'SEE LICENSE IN LICENSE',
  '(MIT OR ISC) AND LGPL-2.1-only',
])('rejects the license %s', (license) => {
  expect(() => noticesWith({ license }, { LICENSE: 'the terms' })).toThrow('Apache-2.0');
});

test("the copy of Node.js's license is that of the pinned version", ({ skip }) => {
  const original = Object.values(lockedNodes())
    .map(({ name }) => join(PROJECT, 'node_modules', name, 'LICENSE'))
    .find(existsSync);
  if (original === undefined) return skip('Node.js for Linux is not installed');
  const isSame = readFileSync(original).equals(readFileSync(NODE_LICENSE));
  expect(isSame, `copy ${original} to ${NODE_LICENSE}`).toBe(true);
});

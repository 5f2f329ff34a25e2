import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { allLockedNodes, lockedNodes } from './node-binary.ts';
import { PROJECT } from './paths.ts';

test('both images have the same version of Node.js', () => {
  const { amd64, arm64 } = lockedNodes();
  expect(arm64.version).toBe(amd64.version);
});

test('no pin of Node.js lacks a security release', ({ skip }) => {
  const changelog = Object.values(lockedNodes())
    .map(({ name }) => join(PROJECT, 'node_modules', name, 'CHANGELOG.md'))
    .find(existsSync);
  if (changelog === undefined) return skip('Node.js for Linux is not installed');
  const heading = /^## .*Version (\S+).*\n+This is a security release/m;
  const newest = heading.exec(readFileSync(changelog, 'utf8'))?.[1] ?? '';
  expect(newest).toMatch(/^26\./);
  const isOlder = (version: string) => version.localeCompare(newest, 'en', { numeric: true }) < 0;
  expect(allLockedNodes().filter(({ version }) => isOlder(version))).toEqual([]);
});

test.for([
  ['passes if each pin is the newest', 'echo "\\"${2#*^}\\""', 0],
  ['fails if npm has a newer version', 'echo "[\\"26.999.0\\", \\"${2#*^}\\"]"', 1],
  ['fails if npm does not respond', 'exit 1', 1],
] as const)('the audit %s', ([, npm, status]) => {
  const bin = mkdtempSync(join(tmpdir(), 'binnacle-audit-'));
  onTestFinished(() => rmSync(bin, { recursive: true }));
  writeFileSync(join(bin, 'npm'), `#!/bin/sh\n${npm}\n`, { mode: 0o755 });
  const script = join(import.meta.dirname, 'audit-node.ts');
  expect(spawnSync(process.execPath, [script], { env: { PATH: bin } }).status).toBe(status);
});

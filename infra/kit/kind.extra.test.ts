// The kit's decisions on kind, with stand-ins for the programs. test/kubernetes/kind runs it on the
// real ones.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { stoppedNodesText } from './kind.ts';
import { Programs } from './testing/programs.ts';

const MAIN = fileURLToPath(new URL('./main.ts', import.meta.url));

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-kind-'));
  writeFileSync(join(directory, 'Pulumi.test.yaml'), 'config: {}\n');
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** With a kind cluster of one running node. */
function installed(...names: ('pulumi' | 'npm')[]): Programs {
  const programs = new Programs(directory, ['kubectl', ...names]);
  writeFileSync(join(directory, 'bin/kind'), '#!/bin/sh\necho node\n', { mode: 0o755 });
  writeFileSync(join(directory, 'bin/docker'), '#!/bin/sh\necho running\n', { mode: 0o755 });
  return programs;
}

function kit({ environment }: Programs, ...args: string[]) {
  const argv = [MAIN, ...args, '--target', 'kind', '--config', join(directory, 'Pulumi.test.yaml')];
  return spawnSync(process.execPath, argv, { encoding: 'utf8', env: environment, input: '' });
}

test('without Pulumi the objects are applied with kubectl, unless Pulumi was requested', () => {
  const programs = installed();
  expect(kit(programs, 'up', '--yes', '--engine', 'pulumi').status).toBe(2);
  expect(kit(programs, 'up', '--yes').stdout).toContain('note: Pulumi is not installed');
  expect(programs.objects).toHaveProperty(['statefulset/binnacle']);
});

test('a Pulumi that is not logged in is not used, and is explained if it was requested', () => {
  const programs = installed();
  writeFileSync(join(directory, 'bin/pulumi'), '#!/bin/sh\n[ "$1" = version ]\n', { mode: 0o755 });
  const { status, stdout } = kit(programs, 'up', '--yes', '--engine', 'pulumi');
  expect([status, programs.objects]).toEqual([2, {}]);
  expect(stdout).toContain('pulumi login --local');
  expect(kit(programs, 'up', '--yes').stdout).toContain('applied with kubectl');
});

test('a new stack needs no passphrase, and one that has a passphrase requires it first', () => {
  const programs = installed('npm');
  const script = `#!/bin/sh\necho '{"url": "file://~"}' "$1 with [\${PULUMI_CONFIG_PASSPHRASE-unset}]"\n`;
  writeFileSync(join(directory, 'bin/pulumi'), script, { mode: 0o755 });
  expect(kit(programs, 'up', '--plan').stdout).toContain('preview with []');
  // As Pulumi wrote it for the passphrase `right`.
  const salt = 'v1:8I1ObEUWuRo=:v1:4fKxqXeax0bLKbH3:1nBpudxhR/ffB+gQxbkhm8HfoCTFgQ==';
  writeFileSync(join(directory, 'Pulumi.test.yaml'), `encryptionsalt: ${salt}\n`);
  expect(kit(programs, 'up', '--yes').stderr).toContain('Set PULUMI_CONFIG_PASSPHRASE');
  programs.environment['PULUMI_CONFIG_PASSPHRASE'] = 'wrong';
  expect(kit(programs, 'up', '--yes').stderr).toContain('passphrase does not match');
  expect(programs.objects).toEqual({});
  programs.environment['PULUMI_CONFIG_PASSPHRASE'] = 'right';
  expect(kit(programs, 'up', '--plan').stdout).toContain('preview with [right]');
});

test('--base is rejected where no image is built', () => {
  expect(kit(installed(), 'up', '--base', 'debian:12').stderr).toContain(
    'does not set build.enabled',
  );
});

test('stopped and paused nodes each get their command', () => {
  const nodes = Object.entries({ a: 'running', b: 'exited', c: 'paused', d: 'exited' }).map(
    ([name, state]) => ({ name, state, runtime: 'podman' }),
  );
  expect(stoppedNodesText(nodes)).toContain('`podman start b d && podman unpause c`');
  expect(stoppedNodesText(nodes.slice(0, 1))).toBeUndefined();
});

// Runs Pulumi's CLI, with a state directory of its own.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { engineEnvironment, isBuiltFromSource } from '../../../infra/components/testing/engine.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { run, type RunOptions } from '../../support/process.ts';
import { COMMAND_LIMIT_MS, succeed } from '../kind/checkout.ts';
import { installationIn } from '../kind/installation.ts';

export const { kubectl, members, binnacle, assertVoters } = installationIn('default');

const standIn = (file: string): string =>
  `'${process.execPath}' '${join(import.meta.dirname, 'stand-ins', file)}'`;

const PLUGINS = {
  'pulumi-language-nodejs': standIn('language-host.ts'),
  'pulumi-resource-docker': standIn('docker-provider.ts'),
  // The SDK's own host of dynamic providers.
  'pulumi-resource-pulumi-nodejs': `node "$(node -p "require.resolve('@pulumi/pulumi/cmd/dynamic-provider')")"`,
};

export function usePulumi(directory: string): void {
  Object.assign(process.env, engineEnvironment(directory));
  if (!isBuiltFromSource) return;
  const bin = join(directory, 'bin');
  mkdirSync(bin, { recursive: true });
  const path = (process.env['PATH'] ?? '').split(delimiter);
  for (const [name, command] of Object.entries(PLUGINS)) {
    if (path.some((each) => existsSync(join(each, name)))) continue;
    console.log(`  STAND-IN: ${name}`);
    writeFileSync(join(bin, name), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  }
  process.env['PATH'] = `${bin}${delimiter}${process.env['PATH']}`;
}

export const UP = ['up', '--yes', '--skip-preview'];

export const pulumi = (...args: string[]) => succeed('pulumi', args);
export const set = (key: string, value: string) => pulumi('config', 'set', '--path', key, value);

/** Checks that the command fails, and does not change the members. */
export async function assertRejected(
  args: string[],
  reason: RegExp,
  options: RunOptions = {},
): Promise<void> {
  const objects = ['get', 'statefulsets', '-o', 'jsonpath={..metadata.generation}'];
  const before = await kubectl.run(...objects);
  const { code, stdout, stderr } = await run('pulumi', args, {
    ...options,
    timeoutMs: COMMAND_LIMIT_MS,
  });
  assert.match(stdout + stderr, reason);
  assert.notEqual(code, 0);
  assert.equal(await kubectl.run(...objects), before);
}

export const ofMembers = (field: string) =>
  kubectl.run('get', 'statefulset', 'binnacle', '-o', `jsonpath={${field}}`);

/** Checks that only what the manual lists remains, and then deletes that too. */
export async function destroy(options: RunOptions = {}): Promise<void> {
  await succeed('pulumi', ['destroy', '--yes', '--skip-preview'], options);
  const own = '--selector=app.kubernetes.io/instance=binnacle';
  const kinds = 'all,serviceaccounts,roles,rolebindings,pdb,networkpolicies,leases';
  const isGone = async () => {
    assert.equal(await kubectl.run('get', kinds, own, '--all-namespaces', '-o=name'), '');
    return true;
  };
  await eventually('the garbage collector', isGone, 180_000);
  assert.match(await kubectl.run('get', 'pvc', '-o', 'name'), /data-binnacle-0/);
  await kubectl.run('delete', 'pvc,configmap,secret', own);
}

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as pulumi from '@pulumi/pulumi';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { BinnacleCluster, BinnacleImage, type BinnacleImageArgs } from './index.ts';
import { capture } from './testing/capture.ts';

const REPOSITORY = 'registry.example.com/team/store';
const PUSHED = `${REPOSITORY}@sha256:${'1'.repeat(64)}`;

const context = mkdtempSync(join(tmpdir(), 'binnacle-image-'));
beforeAll(() => {
  for (const name of ['Dockerfile', 'node-amd64', 'node-arm64'])
    writeFileSync(join(context, name), '');
  vi.stubEnv('PATH', context); // without the machine's docker
});
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(context, { recursive: true });
});

async function deploy(args: BinnacleImageArgs, isPreview = false) {
  const { resources } = await capture(
    () =>
      void new BinnacleCluster('db', { image: new BinnacleImage('image', { context, ...args }) }),
    { isPreview, outputsOf: () => (isPreview ? {} : { repoDigest: PUSHED }) },
  );
  return (name: string) => resources.find((each) => each.isCustom && each.name === name)!;
}

test('a Node.js program needs no Docker provider, unless it configures one', async () => {
  const types = async (config: Record<string, string>) => {
    const { resources } = await capture(
      () => void new BinnacleImage('image', { context, repository: REPOSITORY }),
      { config, outputsOf: () => ({ reference: PUSHED, repoDigest: PUSHED }) },
    );
    return resources.filter(({ isCustom }) => isCustom).map(({ type }) => type);
  };
  vi.stubEnv('PULUMI_CONFIG', '{}');
  const found = [await types({}), await types({ 'docker:host': 'ssh://builder' })];
  vi.stubEnv('PULUMI_CONFIG', undefined);
  expect(found).toEqual([['pulumi-nodejs:dynamic/binnacle:Image'], ['docker:index/image:Image']]);
});

const CONTAINERD = '[["driver-type","io.containerd.snapshotter.v1"]]';

test.each([
  [`27.4.1 ${CONTAINERD}`, 'provider', true],
  [`24.0.7 ${CONTAINERD}`, 'provider', true],
  [`27.5.0 ${CONTAINERD}`, 'provider', false],
  [`28.0.1 ${CONTAINERD}`, 'provider', false],
  ['27.4.1 [["Backing Filesystem","extfs"]]', 'provider', false],
  [`27.4.1 ${CONTAINERD}`, 'command', false],
] as const)('Docker %s with the builder %s gets a warning: %s', async (info, builder, warns) => {
  const docker = join(context, 'docker');
  writeFileSync(docker, `#!/bin/sh\n[ "$1" = info ] && echo '${info}'\n`, { mode: 0o755 });
  // Without an engine, Pulumi logs to the console.
  const warn = vi.spyOn(console, 'warn').mockReturnValue();
  onTestFinished(() => {
    warn.mockRestore();
    rmSync(docker);
  });
  await deploy({ repository: REPOSITORY, builder }, true);
  expect(/containerd image store.*Upgrade to Docker/.test(warn.mock.calls.join())).toBe(warns);
});

test('the members run the pushed digest, after a Job has run it', async () => {
  const named = await deploy({ registry: 'registry.example.com/team', repository: 'store' });
  expect(named('image').inputs).toMatchObject({ skipPush: false });
  expect(named('image').inputs).not.toHaveProperty('registry');
  for (const name of ['db-stateful-set', 'db-job-image'])
    expect(JSON.stringify(named(name).inputs)).toContain(`"image":"${PUSHED}"`);
  expect(named('db-role').dependencies).toContain(named('db-job-image').urn);
  expect(named('db-stateful-set').dependencies).toContain(named('db-role').urn);
});

test('the repository and credentials can be outputs, and the password becomes a secret', async () => {
  const repository = pulumi.output(REPOSITORY);
  const username = pulumi.output('AWS');
  const password = 'token';
  const named = await deploy({ repository, username, password });
  const { inputs, secrets } = named('image');
  expect(inputs['registry']).toEqual({ server: 'registry.example.com', username: 'AWS', password });
  expect(secrets.join()).toContain('registry');
  expect(named('db-stateful-set').secrets).toEqual([]);
});

test('a preview shows the tag of an image that is not pushed yet', async () => {
  const named = await deploy({ repository: REPOSITORY }, true);
  expect(JSON.stringify(named('db-stateful-set').inputs)).toContain(
    named('image').inputs['imageName'],
  );
});

test.each<[BinnacleImageArgs, string]>([
  [{}, 'set either kindCluster'],
  [{ kindCluster: 'a', repository: REPOSITORY }, 'set either kindCluster'],
  [{ repository: 'team/store' }, 'has no registry host'],
  [{ registry: 'https://registry.example.com' }, 'no https://'],
  [{ repository: REPOSITORY, username: 'a' }, 'both username and password'],
  [{ repository: REPOSITORY, platform: 'linux/s390x' }, 'use linux/amd64 or linux/arm64'],
])('rejects %j', async (args, reason) => {
  await expect(deploy(args)).rejects.toThrow(reason);
});

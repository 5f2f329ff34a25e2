// Upgrades a stack of the last release as the upgrade page describes, after its first user's Docker socket has gone.
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory, scratchDirectory } from '../../support/paths.ts';
import { Checkout, STACK, succeed } from '../kind/checkout.ts';
import { addTestSettings } from '../kind/installation.ts';
import { assertRejected, assertVoters, binnacle, kubectl, pulumi, UP } from './cli.ts';
import { withoutDocker } from './other-user.ts';
import { KIND_CLUSTER } from './registry.ts';

/** Their names contain a hash of the version or the image. */
const REPLACED_BY_DESIGN = /-(job-[\w-]+|deployment-(rollout|clients))$/;

export function configure(checkout: Checkout, more = ''): void {
  addTestSettings(checkout, STACK, more);
  for (const key of ['context: kind-', 'kindCluster: '])
    checkout.replace(STACK, `${key}binnacle`, `${key}${KIND_CLUSTER}`);
}

/** Deploys through a Docker context whose socket is in a home directory, and then removes that socket. */
async function deployRelease(): Promise<void> {
  const [commit = ''] = readFileSync(
    join(repositoryDirectory, 'test/compat/releases.txt'),
    'utf8',
  ).split(' ');
  const release = await Checkout.ofCommit(commit, scratchDirectory('release'));
  configure(release);
  copyFileSync(
    join(release.directory, STACK),
    join(release.directory, 'infra/Pulumi.released.yaml'),
  );
  const home = scratchDirectory('first-user');
  const socket = join(home, 'docker.sock');
  symlinkSync(
    (process.env['DOCKER_HOST'] ?? '/var/run/docker.sock').replace('unix://', ''),
    socket,
  );
  mkdirSync(join(home, '.docker'));
  const env = { DOCKER_CONFIG: join(home, '.docker'), DOCKER_HOST: '' };
  await succeed('docker', ['context', 'create', 'desktop', '--docker', `host=unix://${socket}`], {
    env,
  });
  await succeed('docker', ['context', 'use', 'desktop'], { env });
  const options = { cwd: join(release.directory, 'infra'), env };
  await succeed('pulumi', ['stack', 'init', 'released'], options);
  await succeed('pulumi', UP, options);
  rmSync(socket);
}

export async function upgradeRelease(checkout: Checkout): Promise<void> {
  await deployRelease();
  await binnacle('binnacle-0', 'ctl', 'put', 'greeting', 'hello');
  const uid = () => kubectl.run('get', 'statefulset', 'binnacle', '-o', 'jsonpath={.metadata.uid}');
  const before = await uid();
  process.chdir(join(checkout.directory, 'infra'));
  await pulumi('stack', 'select', 'released');
  await assertRejected(['preview'], /failed to connect to any docker daemon/);
  await assertRejected(
    ['preview', '--refresh=false'],
    /was deployed with another Pulumi.released.yaml/,
  );
  await pulumi('config', 'refresh', '--force');

  const { steps } = JSON.parse(await pulumi('preview', '--refresh=false', '--json')) as {
    steps: { op: string; urn: string }[];
  };
  const lost = steps
    .filter(({ op, urn }) => /delete|replace/.test(op) && !REPLACED_BY_DESIGN.test(urn))
    .map(({ op, urn }) => `${op} ${urn.replace(/.*[$]/, '')}`);
  assert.deepEqual(lost, ['delete pulumi:providers:docker::image-docker']);
  await pulumi(...UP, '--refresh=false');

  assert.equal(await uid(), before);
  await assertVoters(3);
  assert.match(await binnacle('binnacle-0', 'ctl', 'get', 'greeting'), /hello/);
  await succeed('pulumi', ['preview', '--expect-no-changes'], { env: withoutDocker() });
}

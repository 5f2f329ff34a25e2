// Upgrades a stack of the last release as the upgrade page describes, and compares their times.
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory, scratchDirectory } from '../../support/paths.ts';
import { Checkout, STACK, succeed } from '../kind/checkout.ts';
import { addTestSettings } from '../kind/installation.ts';
import { assertRejected, assertVoters, binnacle, destroy, ofMembers, pulumi, UP } from './cli.ts';
import { withoutDocker } from './other-user.ts';
import { KIND_CLUSTER } from './registry.ts';

/** Their names contain a hash of the version or the image. */
const REPLACED_BY_DESIGN = /-(job-[\w-]+|deployment-(rollout|clients|reconciler))$/;

export function configure(checkout: Checkout, more = ''): void {
  addTestSettings(checkout, STACK, more);
  for (const key of ['context: kind-', 'kindCluster: '])
    checkout.replace(STACK, `${key}binnacle`, `${key}${KIND_CLUSTER}`);
}

async function deployRelease(): Promise<void> {
  const [commit = ''] = readFileSync(
    join(repositoryDirectory, 'test/compat/releases.txt'),
    'utf8',
  ).split(' ');
  const release = await Checkout.ofCommit(commit, scratchDirectory('release'));
  configure(release);
  // The default builder, with which the last steps need no Docker.
  release.replace(STACK, '    builder: provider\n', '');
  copyFileSync(
    join(release.directory, STACK),
    join(release.directory, 'infra/Pulumi.released.yaml'),
  );
  process.chdir(join(release.directory, 'infra'));
  await pulumi('stack', 'init', 'released');
  await pulumi(...UP);
}

/** The median of three runs, each with its preview. */
async function unchangedUpdateSeconds(): Promise<number> {
  const times: number[] = [];
  while (times.length < 3) {
    const beganMs = performance.now();
    await succeed('pulumi', ['up', '--yes', '--expect-no-changes']);
    times.push((performance.now() - beganMs) / 1000);
  }
  return times.sort((a, b) => a - b)[1]!;
}

export async function upgradeRelease(checkout: Checkout): Promise<void> {
  await deployRelease();
  await binnacle('binnacle-0', 'ctl', 'put', 'greeting', 'hello');
  const [uid, releasedSeconds] = [await ofMembers('.metadata.uid'), await unchangedUpdateSeconds()];
  process.chdir(join(checkout.directory, 'infra'));
  await pulumi('stack', 'select', 'released');
  await assertRejected(UP, /was deployed with another Pulumi.released.yaml/);
  await succeed('npm', ['run', 'settings']);

  const { steps } = JSON.parse(await pulumi('preview', '--json')) as {
    steps: { op: string; urn: string }[];
  };
  const lost = steps.filter(
    ({ op, urn }) => /delete|replace/.test(op) && !REPLACED_BY_DESIGN.test(urn),
  );
  assert.deepEqual(
    lost.map(({ op, urn }) => `${op} ${urn}`),
    [],
  );
  await pulumi(...UP);

  assert.equal(await ofMembers('.metadata.uid'), uid);
  await assertVoters(3);
  assert.match(await binnacle('binnacle-0', 'ctl', 'get', 'greeting'), /hello/);
  const seconds = await unchangedUpdateSeconds();
  console.log(
    `       an update without changes takes ${seconds.toFixed(1)} s, or ${(seconds / releasedSeconds).toFixed(2)} of the release's time`,
  );
  await pulumi('stack', 'rename', 'upgraded');
  await succeed('pulumi', ['preview', '--expect-no-changes'], { env: withoutDocker() });
  await destroy({ env: withoutDocker() });
}

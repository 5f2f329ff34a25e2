// How a team uses the stacks: a registry, a second clone, and an image that is built once.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ownArchitecture } from '../../../images/architecture.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { run, type RunOptions } from '../../support/process.ts';
import { Checkout, succeed } from '../kind/checkout.ts';
import { assertRejected, binnacle, kubectl, members, ofMembers, pulumi, set, UP } from './cli.ts';
import { otherUser, withDockerContext } from './other-user.ts';
import { LOGIN, startRegistry } from './registry.ts';
import { configure } from './upgrade.ts';

const { username, password } = LOGIN;

const logIn = (host: string, options: RunOptions = {}) =>
  succeed('docker', ['login', '--username', username, '--password-stdin', host], {
    ...options,
    input: password,
  });

async function allowPulls(secret: string, host: string): Promise<void> {
  await kubectl.run(
    ...['create', 'secret', 'docker-registry', secret, `--docker-server=${host}`],
    ...[`--docker-username=${username}`, `--docker-password=${password}`],
  );
  await set('image.pullSecrets[0]', secret);
}

const outputs = async (options: RunOptions = {}) =>
  JSON.parse(await succeed('pulumi', ['stack', 'output', '--json'], options)) as Record<
    string,
    unknown
  >;

async function resourceInputs(): Promise<Record<string, unknown>> {
  const { deployment } = JSON.parse(await pulumi('stack', 'export', '--show-secrets')) as {
    deployment: { resources: { urn: string; inputs: unknown }[] };
  };
  return Object.fromEntries(deployment.resources.map(({ urn, inputs }) => [urn, inputs]));
}

export const TEAM_STEPS: Record<string, (checkout: Checkout) => Promise<void>> = {
  async 'a source change is pushed and rolled out, once the registry allows it'(checkout) {
    await using registry = await startRegistry();
    checkout.replace('node/src/cli/version.ts', 'Binnacle Version:', 'Binnacle Changed:');
    const commit = await checkout.commit();
    await set('build.registry', registry.host);
    await pulumi('config', 'rm', '--path', 'build.builder');
    await assertRejected(UP, new RegExp(`denied the push[^]*docker login ${registry.host}`));
    await logIn(registry.host);
    await assertRejected(UP, /ErrImagePull[^]*needs image.pullSecrets/);
    await allowPulls('pull', registry.host);
    const output = await pulumi('up', '--yes').finally(() =>
      run('docker', ['logout', registry.host]),
    );
    assert.doesNotMatch(output, /StatefulSet \S+ +\S*replac/);
    assert.match(output, /rollout: \d of \d members updated/);
    const image = await ofMembers('..containers[0].image');
    assert.match(image, /^localhost:\d+\/binnacle@sha256:/);
    assert.partialDeepStrictEqual(await outputs(), { image, commit });
    for (const { metadata } of await members())
      assert.match(await binnacle(metadata.name, '--version'), /Binnacle Changed:/);
  },

  async 'the image program pushes through a Docker context, and the stack deploys its digest'() {
    await using registry = await startRegistry();
    const options = { cwd: 'image', env: await withDockerContext() };
    const inImage = (...args: string[]) => succeed('pulumi', args, options);
    await logIn(registry.host, options);
    await inImage('stack', 'init', 'v1');
    await inImage('config', 'set', 'registry', registry.host);
    await inImage('config', 'set', 'platform', `linux/${ownArchitecture()}`);
    await set('build.fromStack', 'binnacle-image/v1');
    await assertRejected(['preview', '--refresh=false'], /binnacle-image\/v1 has no pushed image/);
    await inImage('up', '--yes');
    await succeed(
      'sh',
      ['-c', 'umask 077; rm -r .binnacle; pulumi preview --expect-no-changes'],
      options,
    );

    await allowPulls('pull-promoted', registry.host);
    await pulumi(...UP);
    const { image, commit } = await outputs(options);
    assert.equal(await ofMembers('..containers[0].image'), image);
    assert.partialDeepStrictEqual(await outputs(), { image, commit });
  },

  async 'a second clone without Docker needs the settings, and then changes nothing'(checkout) {
    const clone = await Checkout.ofCommit('HEAD', scratchDirectory('clone'), checkout.directory);
    configure(clone); // the right Kubernetes cluster, but no clients and no registry
    const options = { cwd: join(clone.directory, 'infra'), env: otherUser() };
    await succeed('pulumi', ['stack', 'select', 'kind'], options);
    // Without a preview, Pulumi records the rejected settings as those of the last update.
    await assertRejected(UP, /another Pulumi.kind.yaml[^]*npm run settings kind/, options);
    await succeed('npm', ['run', 'settings', 'kind'], options);
    const before = await resourceInputs();
    await succeed('pulumi', [...UP, '--expect-no-changes'], options);
    assert.deepEqual(await resourceInputs(), before);
  },
};

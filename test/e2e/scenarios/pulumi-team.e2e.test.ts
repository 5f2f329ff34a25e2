// How a team uses the stacks: a registry, an image that is built once, and other clones.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { ownArchitecture } from '../../../images/architecture.ts';
import type { RunOptions } from '../../support/process.ts';
import { KIND_CLUSTER } from '../cluster/kind.ts';
import { LOGIN, startRegistry } from '../cluster/registry.ts';
import { LAST_RELEASE } from '../cluster/releases.ts';
import { attempt } from '../commands.ts';
import { CHANGED_SOURCE, Checkout, STACK } from '../installers/checkout.ts';
import { otherUser, withDockerContext, withoutDocker } from '../installers/other-user.ts';
import { Pulumi, UP } from '../installers/pulumi.ts';
import { scenario } from '../scenario.ts';
import { assertRejected } from '../store/operations.ts';
import type { Store } from '../store/store.ts';

const { username, password } = LOGIN;
const logIn = (host: string) =>
  `echo ${password} | docker login -u ${username} --password-stdin ${host}`;

async function allowPulls({ namespace, installer }: Store<Pulumi>, host: string): Promise<void> {
  const stringData = { '.dockerconfigjson': JSON.stringify({ auths: { [host]: LOGIN } }) };
  await namespace.add('Secret', 'pull', { type: 'kubernetes.io/dockerconfigjson', stringData });
  await installer.set('image.pullSecrets[0]', 'pull');
}

scenario(
  'push the image, promote it, and hand the stack to a colleague',
  { all: ['pulumi'], needsAdministrator: true },
  async (db) => {
    const { namespace, installer: pulumi } = db;
    const { host } = db.use(await startRegistry());
    const image = () =>
      namespace.field('statefulset/binnacle', '.spec.template.spec.containers[0].image');
    const outputs = async (options?: RunOptions): Promise<unknown> =>
      JSON.parse(await pulumi.shell('pulumi stack output --json', options));
    pulumi.buildsImage = true;
    await db.install({ image: undefined });

    pulumi.checkout.changeSource();
    const commit = await pulumi.checkout.commit();
    await pulumi.set('build.registry', host);
    await pulumi.run('config', 'rm', '--path', 'build.builder');
    await assertRejected(
      db,
      () => pulumi.deploy(),
      new RegExp(`denied the push[^]*docker login ${host}`),
    );
    await pulumi.shell(logIn(host));
    db.defer(async () => void (await attempt('docker', ['logout', host])));
    await assertRejected(db, () => pulumi.deploy(), /ErrImagePull[^]*needs image.pullSecrets/);
    await allowPulls(db, host);
    await db.change({}, { by: () => pulumi.run('up', '--yes') });
    assert.doesNotMatch(db.output, /StatefulSet \S+ +\S*replac/);
    assert.match(db.output, /rollout: \d of \d members updated/);
    assert.match(await image(), /^localhost:\d+\/binnacle@sha256:/);
    assert.partialDeepStrictEqual(await outputs(), { image: await image(), commit });
    assert.match(await db.exec('--version'), CHANGED_SOURCE);

    const imageStack = { cwd: pulumi.checkout.path('infra/image'), env: await withDockerContext() };
    const settings = `pulumi config set registry ${host}; pulumi config set platform linux/${ownArchitecture()}`;
    await pulumi.shell(`${logIn(host)}; pulumi stack init v1; ${settings}`, imageStack);
    await pulumi.set('build.fromStack', 'binnacle-image/v1');
    await assert.rejects(
      pulumi.run('preview', '--refresh=false'),
      /binnacle-image\/v1 has no pushed image/,
    );
    await pulumi.shell(
      'pulumi up --yes; umask 077; rm -r .binnacle; pulumi preview --expect-no-changes',
      imageStack,
    );
    await db.change({});
    for (const each of [await outputs(), await outputs(imageStack)])
      assert.partialDeepStrictEqual(each, { image: await image(), commit });

    await handOver(db);
  },
);

/** The colleague's clone needs the settings, and then changes nothing, even without Docker. */
async function handOver(db: Store<Pulumi>): Promise<void> {
  const { namespace, installer: pulumi } = db;
  const clone = await Checkout.ofCommit(
    'HEAD',
    join(namespace.directory, 'clone'),
    pulumi.checkout.directory,
  );
  const colleague = { cwd: clone.path('infra'), env: otherUser(namespace.env.KUBECONFIG) };
  const inputs = () =>
    pulumi.shell(
      "pulumi stack export --show-secrets | jq -S '[.deployment.resources[] | {(.urn): .inputs}] | add'",
    );
  await pulumi.shell(
    `pulumi stack select kind; pulumi config set context kind-${KIND_CLUSTER}`,
    colleague,
  );
  // Without a preview, Pulumi records the rejected settings as those of the last update.
  await assertRejected(
    db,
    () => pulumi.shell(`pulumi ${UP.join(' ')}`, colleague),
    /another Pulumi.kind.yaml[^]*npm run settings kind/,
  );
  const before = await inputs();
  await pulumi.shell(
    `npm run settings kind; pulumi ${UP.join(' ')} --expect-no-changes`,
    colleague,
  );
  assert.equal(await inputs(), before);
}

/** Their names contain a hash of the version or the image. */
const REPLACED_BY_DESIGN = /-(job-[\w-]+|deployment-(rollout|clients|reconciler))$/;

scenario(
  'upgrade a stack that builds its image, from a new clone',
  { all: ['pulumi'], needsAdministrator: true },
  async (db) => {
    const { installer: pulumi } = db;
    pulumi.buildsImage = true;
    await db.useVersion(LAST_RELEASE);
    await db.configure({ image: undefined });
    // The default builder, with which the last steps need no Docker.
    await pulumi.run('config', 'rm', '--path', 'build.builder');
    await db.install();

    await db.useVersion('current');
    await db.configure({ image: undefined });
    rmSync(pulumi.checkout.path(STACK));
    await assertRejected(db, () => pulumi.deploy(), /was deployed with another Pulumi.kind.yaml/);
    await pulumi.shell('npm run settings');
    const { steps } = JSON.parse(await pulumi.run('preview', '--json')) as {
      steps: { op: string; urn: string }[];
    };
    assert.deepEqual(
      steps.filter(({ op, urn }) => /delete|replace/.test(op) && !REPLACED_BY_DESIGN.test(urn)),
      [],
    );
    await db.change({});

    const last =
      'pulumi stack rename upgraded; pulumi preview --expect-no-changes; pulumi destroy --yes --skip-preview';
    await db.uninstall(() => pulumi.shell(last, { env: withoutDocker() }));
  },
);

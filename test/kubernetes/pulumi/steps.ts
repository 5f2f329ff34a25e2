// The README's uses of Pulumi's CLI, while a declared client writes. Each step builds on the one before.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownArchitecture } from '../../../images/architecture.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { Background, run } from '../../support/process.ts';
import type { Report } from '../../support/report.ts';
import { Application } from '../kind/application.ts';
import { Checkout, COMMAND_LIMIT_MS, succeed } from '../kind/checkout.ts';
import { startLoad } from '../kind/service-load.ts';
import {
  assertRejected,
  assertVoters,
  binnacle,
  kubectl,
  members,
  pulumi,
  set,
  UP,
  usePulumi,
} from './cli.ts';
import { otherUser, withoutDocker } from './other-user.ts';
import { KIND_CLUSTER, KIND_CONFIG, LOGIN, startRegistry } from './registry.ts';
import { configure, upgradeRelease } from './upgrade.ts';

const CLIENT = `  binnacle:clients:
    shop: { namespace: shop, permissions: [{ prefix: /shop/, access: readwrite }] }\n`;

const ofMembers = (field: string) =>
  kubectl.run('get', 'statefulset', 'binnacle', '-o', `jsonpath={${field}}`);

/** Runs the README's command that starts like this. */
function fromReadme(start: string, flags = '', env = {}): Promise<string> {
  const lines = readFileSync('../README.md', 'utf8').split('\n');
  const line = lines.find((each) => each.startsWith(start));
  assert.ok(line !== undefined, `the README has no command ${start}`);
  return succeed('sh', ['-c', `${line.replace(/ +#.*/, '')} ${flags}`], { env });
}

async function deploy(checkout: Checkout): Promise<void> {
  await checkout.commit();
  configure(checkout, CLIENT);
  await fromReadme('pulumi stack init kind');
  await assertRejected(['preview'], /the namespace shop does not exist/);
  await kubectl.run('create', 'namespace', 'shop');
  await fromReadme('pulumi up', '--yes');
  await assertVoters(3);
}

const UNDER_LOAD: Record<string, (checkout: Checkout, shop: Application) => Promise<void>> = {
  async 'scale to 5 without Docker, which also reverts a manual change'(_, shop) {
    const budget = ['poddisruptionbudget', 'binnacle'];
    await kubectl.run('patch', ...budget, '--patch', '{"spec":{"maxUnavailable":2}}');
    await fromReadme('pulumi config set members', '--yes --skip-preview', withoutDocker());
    await assertVoters(5);
    assert.equal(await kubectl.run('get', ...budget, '-o', 'jsonpath={.spec.maxUnavailable}'), '1');
    await shop.verify();
  },

  async 'rotate the CA'(_, shop) {
    const before = shop.entry('ca.crt');
    const command = 'pulumi config set --path tls.caGeneration';
    const output = await fromReadme(command, '--yes --skip-preview', withoutDocker());
    assert.match(output, /CA rotation 2\/3, waiting until clients have had time/);
    assert.match(output, /warning: .*the old one stays trusted until no client has used it/);
    await shop.verify();
    assert.notEqual(shop.entry('ca.crt'), before);
    await shop.stopWriting();
  },

  async 'the kit scales the same stack to 3, without a passphrase'(checkout) {
    delete process.env['PULUMI_CONFIG_PASSPHRASE'];
    assert.match(await checkout.kit('scale', '3', '--yes'), /Updating \(kind\)/);
    process.env['PULUMI_CONFIG_PASSPHRASE'] = '';
    await assertVoters(3);
  },

  async 'an interrupted update is reverted'() {
    // An added field, which a refresh does not read back.
    await set('initContainers[0].name', 'added');
    await set('initContainers[0].image', 'localhost/missing:1');
    const update = new Background('pulumi', UP);
    const pending = ['get', 'pods', '--field-selector=status.phase=Pending', '-o', 'name'];
    const isStuck = async () => /binnacle-\d/.test(await kubectl.run(...pending)) || undefined;
    await eventually('a pending member', isStuck, COMMAND_LIMIT_MS);
    await update.stop('SIGINT', COMMAND_LIMIT_MS);
    await pulumi('config', 'rm', 'initContainers');
    await pulumi(...UP);
    assert.equal(await ofMembers('.spec.template.spec.initContainers'), '');
    assert.equal(await ofMembers('.status.readyReplicas'), '3');
    const gates = ['deployments', '-l', 'app.kubernetes.io/component=rollout'];
    assert.equal(
      await kubectl.run('get', ...gates, '-o', 'jsonpath={.items[*].spec.replicas}'),
      '0',
    );
  },

  async 'the wrong architecture is rejected'() {
    await set('build.platform', ownArchitecture() === 'amd64' ? 'linux/arm64' : 'linux/amd64');
    await assertRejected(UP, /but the nodes' architecture is/);
    await pulumi('config', 'rm', '--path', 'build.platform');
  },

  async 'a source change is pushed and rolled out, once the registry allows it'(checkout) {
    await using registry = await startRegistry();
    const { username, password } = LOGIN;
    checkout.replace('node/src/cli/version.ts', 'Binnacle Version:', 'Binnacle Changed:');
    const commit = await checkout.commit();
    await set('build.registry', registry.host);
    await assertRejected(UP, new RegExp(`denied the push[^]*docker login ${registry.host}`));
    const login = ['login', '--username', username, '--password-stdin', registry.host];
    await succeed('docker', login, { input: password });
    await assertRejected(UP, /ErrImagePull[^]*needs image.pullSecrets/);
    await kubectl.run(
      ...['create', 'secret', 'docker-registry', 'pull', `--docker-server=${registry.host}`],
      ...[`--docker-username=${username}`, `--docker-password=${password}`],
    );
    await set('image.pullSecrets[0]', 'pull');
    const output = await pulumi('up', '--yes').finally(() =>
      run('docker', ['logout', registry.host]),
    );
    assert.doesNotMatch(output, /StatefulSet \S+ +\S*replac/);
    assert.match(output, /rollout: \d of 3 members updated/);
    const image = await ofMembers('..containers[0].image');
    assert.match(image, /^localhost:\d+\/binnacle@sha256:/);
    const outputs = JSON.parse(await pulumi('stack', 'output', '--json')) as Record<
      string,
      unknown
    >;
    assert.deepEqual([outputs['image'], outputs['commit']], [image, commit]);
    for (const { metadata } of await members())
      assert.match(await binnacle(metadata.name, '--version'), /Binnacle Changed:/);
  },

  async 'a second clone needs the settings, and then changes nothing'(checkout) {
    const clone = await Checkout.ofCommit('HEAD', scratchDirectory('clone'), checkout.directory);
    configure(clone); // the right Kubernetes cluster, but no clients and no registry
    const options = { cwd: join(clone.directory, 'infra'), env: otherUser() };
    await succeed('pulumi', ['stack', 'select', 'kind'], options);
    await assertRejected(['up', '--yes'], /was deployed with another Pulumi.kind.yaml/, options);
    await succeed('pulumi', ['config', 'refresh', '--force'], options);
    const before = await resourceInputs();
    await succeed('pulumi', [...UP, '--expect-no-changes'], options);
    assert.deepEqual(await resourceInputs(), before);
  },
};

/** Only --all runs these. The comments name the closest default tests, which use no real cluster. */
const REPEATED = new Set([
  // test/integration/pods
  'the kit scales the same stack to 3, without a passphrase',
  // infra/components
  'an interrupted update is reverted',
  'a source change is pushed and rolled out, once the registry allows it',
  // infra/stack
  'a second clone needs the settings, and then changes nothing',
]);

async function resourceInputs(): Promise<Record<string, unknown>> {
  const { deployment } = JSON.parse(await pulumi('stack', 'export', '--show-secrets')) as {
    deployment: { resources: { urn: string; inputs: unknown }[] };
  };
  return Object.fromEntries(deployment.resources.map(({ urn, inputs }) => [urn, inputs]));
}

export async function runPulumiSteps(
  report: Report,
  checkout: Checkout,
  all: boolean,
  only: readonly string[],
): Promise<void> {
  usePulumi(scratchDirectory('pulumi'));
  process.chdir(join(checkout.directory, 'infra'));
  const create = ['create', 'cluster', '--name', KIND_CLUSTER, '--config', '-'];
  await succeed('kind', create, { input: KIND_CONFIG });
  const isUpgrade = only.includes('upgrade');
  if (!isUpgrade) await runReadmeSteps(report, checkout, all, only);
  if (isUpgrade || (all && report.failures.length === 0))
    await report.test('a stack of the last release is upgraded in place', () =>
      upgradeRelease(checkout),
    );
}

async function runReadmeSteps(
  report: Report,
  checkout: Checkout,
  all: boolean,
  only: readonly string[],
): Promise<void> {
  if (!(await report.test('pulumi up builds and deploys', () => deploy(checkout)))) return;
  const load = await startLoad(kubectl, join(checkout.directory, '.binnacle/client'));
  const { writer } = load;
  const shop = new Application('shop', load.endpoint, join(checkout.directory, '.binnacle'));
  try {
    await writer.verify();
    await shop.start();
    for (const [title, step] of Object.entries(UNDER_LOAD)) {
      const isDefault = only.length === 0 && (all || !REPEATED.has(title));
      if (!isDefault && !only.some((text) => title.includes(text))) continue;
      const passed = await report.test(title, async () => {
        await step(checkout, shop);
        console.log(`       ${await writer.verify()}`);
      });
      if (!passed) return console.log((await kubectl.try(['get', 'pods', '-o', 'wide'])).stdout);
    }
  } finally {
    await shop.stop();
    await load[Symbol.asyncDispose]();
  }
  await report.test('destroy needs no Docker, and keeps only the data', async () => {
    await succeed('pulumi', ['destroy', '--yes', '--skip-preview'], { env: withoutDocker() });
    assert.equal(await kubectl.run('get', 'statefulsets,cronjobs,deployments', '-o', 'name'), '');
    assert.match(await kubectl.run('get', 'pvc', '-o', 'name'), /data-binnacle-0/);
    await kubectl.run(
      'delete',
      'pvc,configmap,secret',
      '-l',
      'app.kubernetes.io/instance=binnacle',
    );
  });
}

// The README's uses of Pulumi's CLI, while a declared client writes. Each step builds on the one before.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownArchitecture } from '../../../images/architecture.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { scratchDirectory } from '../../conformance/lib/paths.ts';
import { Background, run } from '../../conformance/lib/process.ts';
import type { Report } from '../../conformance/lib/report.ts';
import { Application } from '../kind/application.ts';
import { COMMAND_LIMIT_MS, STACK, succeed, type Checkout } from '../kind/checkout.ts';
import { assertVoters, binnacle, kubectl, members, SETTINGS } from '../kind/steps.ts';
import { Writer } from '../kind/writer.ts';
import { usePulumi } from './cli.ts';
import { KIND_CLUSTER, KIND_CONFIG, LOGIN, startRegistry } from './registry.ts';

const UP = ['up', '--yes', '--skip-preview'];
const CLIENT = `  binnacle:clients:
    shop: { namespace: shop, permissions: [{ prefix: /shop/, access: readwrite }] }\n`;

const pulumi = (...args: string[]) => succeed('pulumi', args);
const set = (key: string, value: string) => pulumi('config', 'set', '--path', key, value);
const ofMembers = (field: string) =>
  kubectl.run('get', 'statefulset', 'binnacle', '-o', `jsonpath={${field}}`);

/** Runs the README's command that starts like this. */
function fromReadme(start: string, ...flags: string[]): Promise<string> {
  const lines = readFileSync('../README.md', 'utf8').split('\n');
  const line = lines.find((each) => each.startsWith(start));
  assert.ok(line !== undefined, `the README has no command ${start}`);
  return succeed('sh', ['-c', [line.replace(/ +#.*/, ''), ...flags].join(' ')]);
}

async function assertRejected(args: string[], reason: RegExp): Promise<void> {
  const objects = ['get', 'statefulsets', '-o', 'jsonpath={..metadata.generation}'];
  const before = await kubectl.run(...objects);
  const { code, stdout, stderr } = await run('pulumi', args, { timeoutMs: COMMAND_LIMIT_MS });
  assert.match(stdout + stderr, reason);
  assert.notEqual(code, 0);
  assert.equal(await kubectl.run(...objects), before);
}

async function deploy(checkout: Checkout): Promise<void> {
  const create = ['create', 'cluster', '--name', KIND_CLUSTER, '--config', '-'];
  await succeed('kind', create, { input: KIND_CONFIG });
  await succeed('npm', ['run', 'build']); // as `npm ci` does
  checkout.replace(STACK, 'config:\n', SETTINGS + CLIENT);
  for (const key of ['context: kind-', 'kindCluster: '])
    checkout.replace(STACK, `${key}binnacle`, `${key}${KIND_CLUSTER}`);
  await fromReadme('pulumi stack init kind');
  await assertRejected(['preview'], /the namespace shop does not exist/);
  await kubectl.run('create', 'namespace', 'shop');
  await fromReadme('pulumi up', '--yes');
  await assertVoters(3);
}

const UNDER_LOAD: Record<string, (checkout: Checkout, shop: Application) => Promise<void>> = {
  async 'scale to 5'(_, shop) {
    await fromReadme('pulumi config set members', '--yes', '--skip-preview');
    await assertVoters(5);
    await shop.verify();
  },

  async 'rotate the CA'(_, shop) {
    const before = shop.entry('ca.crt');
    await fromReadme('pulumi config set --path tls.caGeneration', '--yes', '--skip-preview');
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
    await set('build.registry', registry.host);
    await assertRejected(UP, /no basic auth credentials|unauthorized/i);
    const login = ['login', '--username', username, '--password-stdin', registry.host];
    await succeed('docker', login, { input: password });
    await kubectl.run(
      ...['create', 'secret', 'docker-registry', 'pull', `--docker-server=${registry.host}`],
      ...[`--docker-username=${username}`, `--docker-password=${password}`],
    );
    await set('image.pullSecrets[0]', 'pull');
    const output = await pulumi('up', '--yes').finally(() =>
      run('docker', ['logout', registry.host]),
    );
    assert.doesNotMatch(output, /StatefulSet \S+ +\S*replac/);
    assert.match(await ofMembers('..containers[0].image'), /^localhost:\d+\/binnacle@sha256:/);
    for (const { metadata } of await members())
      assert.match(await binnacle(metadata.name, '--version'), /Binnacle Changed:/);
  },

  async 'a second up would change nothing'() {
    assert.doesNotMatch(await pulumi('preview'), /\d+ to (create|update|replace|delete)/);
  },
};

export async function runPulumiSteps(report: Report, checkout: Checkout): Promise<void> {
  usePulumi(scratchDirectory('pulumi'));
  process.chdir(join(checkout.directory, 'infra'));
  if (!(await report.test('pulumi up builds and deploys', () => deploy(checkout)))) return;
  const writer = await Writer.start(kubectl, join(checkout.directory, '.binnacle/client'));
  const shop = new Application('shop', writer.endpoint, join(checkout.directory, '.binnacle'));
  try {
    await writer.verify();
    await shop.start();
    for (const [title, step] of Object.entries(UNDER_LOAD)) {
      const passed = await report.test(title, async () => {
        await step(checkout, shop);
        console.log(`       ${await writer.verify()}`);
      });
      if (!passed) return console.log((await kubectl.try(['get', 'pods', '-o', 'wide'])).stdout);
    }
  } finally {
    await shop.stop();
    await writer.stop();
  }
  await report.test('destroy keeps only the data', async () => {
    await pulumi('destroy', '--yes', '--skip-preview');
    assert.equal(await kubectl.run('get', 'statefulsets,cronjobs,deployments', '-o', 'name'), '');
    assert.match(await kubectl.run('get', 'pvc', '-o', 'name'), /data-binnacle-0/);
  });
}

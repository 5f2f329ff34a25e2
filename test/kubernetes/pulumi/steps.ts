// The README's uses of Pulumi's CLI, while a declared client writes. Each step builds on the one before.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownArchitecture } from '../../../images/architecture.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { Background } from '../../support/process.ts';
import type { Report } from '../../support/report.ts';
import { Application } from '../kind/application.ts';
import { type Checkout, COMMAND_LIMIT_MS, STACK, succeed } from '../kind/checkout.ts';
import { startLoad } from '../kind/service-load.ts';
import {
  assertRejected,
  assertVoters,
  destroy,
  kubectl,
  ofMembers,
  pulumi,
  set,
  UP,
  usePulumi,
} from './cli.ts';
import { killUpdate, runKilledSteps } from './killed.ts';
import { KIND_CLUSTER, KIND_CONFIG } from './registry.ts';
import { rejectAdoption } from './strict-provider.ts';
import { TEAM_STEPS } from './team.ts';
import { configure, upgradeRelease } from './upgrade.ts';

const CLIENT = `  binnacle:clients:
    shop: { namespace: shop, permissions: [{ prefix: /shop/, access: readwrite }] }\n`;

/** Runs the README's command that starts like this. */
function fromReadme(start: string, flags = ''): Promise<string> {
  const lines = readFileSync('../README.md', 'utf8').split('\n');
  const line = lines.find((each) => each.startsWith(start));
  assert.ok(line !== undefined, `the README has no command ${start}`);
  return succeed('sh', ['-c', `${line.replace(/ +#.*/, '')} ${flags}`]);
}

async function deploy(): Promise<void> {
  await fromReadme('pulumi stack init kind');
  await assertRejected(['preview'], /the namespace shop does not exist/);
  await kubectl.run('create', 'namespace', 'shop');
  await killUpdate(async (update) => {
    await update.until((output) => /binnacle-stateful-set creating/.test(output), COMMAND_LIMIT_MS);
    await eventually('the first member', () => kubectl.get('pod', 'binnacle-0'), COMMAND_LIMIT_MS);
  });
  assert.match(await fromReadme('pulumi up', '--yes'), /docker:index:Image image/);
  await assertVoters(3);
}

const UNDER_LOAD: Record<string, (checkout: Checkout, shop: Application) => Promise<void>> = {
  async 'scale to 5, which also reverts a manual change'(_, shop) {
    const budget = ['poddisruptionbudget', 'binnacle'];
    await kubectl.run('patch', ...budget, '--patch', '{"spec":{"maxUnavailable":2}}');
    await fromReadme('pulumi config set members', '--yes --skip-preview');
    await assertVoters(5);
    assert.equal(await kubectl.run('get', ...budget, '-o', 'jsonpath={.spec.maxUnavailable}'), '1');
    await shop.verify();
  },

  async 'rotate the CA'(_, shop) {
    const before = shop.entry('ca.crt');
    const command = 'pulumi config set --path tls.caGeneration';
    const output = await fromReadme(command, '--yes --skip-preview');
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

  ...TEAM_STEPS,
};

/** Only --all runs these. The comments name the closest default tests, which use no real cluster. */
const REPEATED = new Set([
  // test/integration/pods
  'the kit scales the same stack to 3, without a passphrase',
  // infra/components
  'an interrupted update is reverted',
  // infra/stack
  ...Object.keys(TEAM_STEPS),
]);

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
  await rejectAdoption();
  await checkout.commit();
  configure(checkout);
  const runs = (part: string) => (all || only.includes(part)) && report.failures.length === 0;
  if (runs('killed')) await runKilledSteps(report);
  if (only.length === 0 || only.some((text) => !['killed', 'upgrade'].includes(text)))
    await runReadmeSteps(report, checkout, all, only);
  if (runs('upgrade'))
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
  checkout.replace(STACK, 'config:\n', `config:\n${CLIENT}`);
  if (
    !(await report.test('pulumi up builds and deploys, after a first attempt was killed', deploy))
  )
    return;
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
  await report.test('a renamed stack is destroyed, and keeps only the data', async () => {
    await pulumi('stack', 'rename', 'renamed');
    await destroy();
  });
}

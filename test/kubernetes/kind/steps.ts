// What an operator does with the kit on kind. Each step builds on the one before, so the first failure ends the run.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { run, type RunOptions } from '../../support/process.ts';
import type { Report } from '../../support/report.ts';
import { STACK, succeed, type Checkout } from './checkout.ts';
import { Clients } from './clients.ts';
import type { Writer } from '../../support/writer.ts';
import { addTestSettings, installationIn } from './installation.ts';
import { startLoad } from './service-load.ts';

/** A restore continues this far after the backup's revision. */
const REVISION_BUMP = 1_000_000_000;

const { kubectl, members, binnacle, assertVoters } = installationIn('default');

interface Context {
  readonly checkout: Checkout;
  /** Uses the root certificate. */
  readonly writer: Writer;
  readonly clients: Clients;
}

type Steps = Readonly<Record<string, (context: Context) => Promise<void>>>;

const UNDER_LOAD: Steps = {
  async 'a second up changes nothing'({ checkout }) {
    const output = await checkout.kit('up');
    assert.match(output, /No changes: the cluster matches the configuration/);
    assert.doesNotMatch(output, /will be built/);
  },

  async 'declare two clients, which cannot read each other’s keys'({ writer, clients }) {
    const failures = writer.failures.length;
    await clients.declare();
    assert.deepEqual(
      writer.failures.slice(failures),
      [],
      'requests with the root certificate failed',
    );
  },

  'a pod connects with its client’s Secret': ({ clients }) => clients.useFromPod(),

  'renew the certificates': ({ checkout, clients }) =>
    clients.unharmedBy(() => checkout.kit('rotate', '--leaf-only', '--yes'), 'tls.crt'),

  async 'rotate the CA'({ checkout, clients }) {
    const ca = () =>
      kubectl.run('get', 'secret', 'binnacle-server-tls', '-o', 'jsonpath={.data.ca\\.crt}');
    const before = await ca();
    await clients.unharmedBy(() => checkout.kit('rotate', '--yes'), 'tls.crt', 'ca.crt');
    assert.notEqual(await ca(), before);
  },

  async 'scale to 5'({ checkout, clients }) {
    await clients.unharmedBy(() => checkout.kit('scale', '5', '--yes'));
    await assertVoters(5);
  },

  'replace the key of one client': ({ clients }) => clients.replaceKey(),
  'a deleted or outdated TLS policy opens nothing': ({ clients }) => clients.losePolicy(),
  'remove that client, unnoticed by the other': ({ clients }) => clients.removeOne(),
  'a manual change to a role is reverted': ({ clients }) => clients.correctDrift(),

  async 'scale to 3'({ checkout }) {
    await checkout.kit('scale', '3', '--yes');
    await assertVoters(3);
  },

  async 'back up and restore'({ checkout, writer }) {
    await checkout.kit('backup');
    const field = 'jsonpath={.data.status\\.json}';
    const status = await kubectl.run('get', 'configmap', 'binnacle-backup-status', '-o', field);
    const { revision } = (JSON.parse(status) as { lastVerified: { revision: number } })
      .lastVerified; // the backup Job wrote it
    await writer.verify();
    await checkout.kit('restore', '--yes');
    // A restore discards the writes after its backup on purpose; all others must remain.
    writer.ledger.rollBack({ from: revision, to: revision + REVISION_BUMP });
  },

  async 'down and up resume the data'({ checkout, clients }) {
    await checkout.kit('down', '--yes');
    assert.deepEqual(await members(), []);
    const output = await checkout.kit('up', '--yes');
    assert.match(output, /the cluster resumes with its existing data/);
    assert.doesNotMatch(output, /a new cluster/);
    assert.match(await binnacle('binnacle-0', 'ctl', 'get', 'greeting'), /hello/);
    await clients.useFromPod();
  },
};

/** Only --all runs these. */
const REPEATED = new Set([
  // By default, ../pulumi/steps.ts rotates and scales up, and test/integration/pods scales down.
  ...['renew the certificates', 'rotate the CA', 'scale to 5', 'scale to 3'],
  // test/integration/declared-clients does these by default.
  'a deleted or outdated TLS policy opens nothing',
  'a manual change to a role is reverted',
]);

const EXTRA_UNDER_LOAD: Steps = {
  async 'up after a source change rolls out a new image'({ checkout }) {
    // Of the same length: no file of the build context changes its size.
    checkout.replace('node/src/cli/version.ts', 'Binnacle Version:', 'Binnacle Changed:');
    assert.match(await checkout.kit('up', '--yes'), /building image/);
    for (const { metadata } of await members())
      assert.match(await binnacle(metadata.name, '--version'), /Binnacle Changed:/);
  },

  async 'writes continue while a node is drained, and up explains the pending member'({
    checkout,
    writer,
  }) {
    const node = (await members())[0]?.spec.nodeName ?? '';
    await kubectl.run('drain', node, '--ignore-daemonsets', '--delete-emptydir-data');
    await writer.verify();
    const up = checkout.startKit('up');
    const explained = /pod\/binnacle-0: Unschedulable: .*\n.*uncordon NODE/;
    await up.until((output) => explained.test(output), 180_000);
    await kubectl.run('uncordon', node);
    assert.equal(await up.ended(), 0, up.output);
  },
};

export async function runKitSteps(
  report: Report,
  checkout: Checkout,
  all: boolean,
  only: readonly string[],
): Promise<void> {
  const load = await startLoad(kubectl, join(checkout.directory, '.binnacle/client'));
  const { writer } = load;
  const clients = new Clients(checkout, load.endpoint);
  const steps = { ...UNDER_LOAD, ...(all && EXTRA_UNDER_LOAD) };
  try {
    for (const text of only)
      assert.ok(
        Object.keys(steps).some((title) => title.includes(text)),
        `no step matches ${text}`,
      );
    await writer.verify();
    for (const [title, step] of Object.entries(steps)) {
      const isDefault = only.length === 0 && (all || !REPEATED.has(title));
      if (!isDefault && !only.some((text) => title.includes(text))) continue;
      const passed = await report.test(title, async () => {
        await step({ checkout, writer, clients });
        console.log(`       ${await writer.verify()}`);
      });
      if (!passed) return console.log((await kubectl.try(['get', 'pods', '-o', 'wide'])).stdout);
    }
  } finally {
    await clients.stop();
    await load[Symbol.asyncDispose]();
  }
}

/** Ends by deleting the kind cluster. */
export async function runLastKitSteps(
  report: Report,
  checkout: Checkout,
  all: boolean,
): Promise<void> {
  await report.test('a missing context and a stopped node are explained', () =>
    breakKind(checkout),
  );
  if (!all) return;
  // An empty DOCKER_CONFIG hides the plugin unless it is installed system-wide.
  const { directory } = checkout;
  const options = { cwd: directory, env: { DOCKER_CONFIG: join(directory, '.binnacle/docker') } };
  if ((await run('docker', ['buildx', 'version'], options)).code === 0)
    return console.warn('skipped: Docker without buildx, because buildx is installed system-wide');
  await report.test('Docker without buildx builds an image that runs', () => buildAndRun(options));
}

export async function deploy(checkout: Checkout): Promise<void> {
  addTestSettings(checkout, STACK);
  assert.match(await checkout.kit('up', '--yes', '--engine=kubectl'), /a new cluster of 3 members/);
  const nodes = (await members()).map(({ spec }) => spec.nodeName ?? '');
  assert.deepEqual(nodes.sort(), ['binnacle-worker', 'binnacle-worker2', 'binnacle-worker3']);
  assert.equal(await binnacle('binnacle-0', 'ctl', 'put', 'greeting', 'hello'), 'OK');
}

async function breakKind(checkout: Checkout): Promise<void> {
  await kubectl.run('config', 'delete-context', 'kind-binnacle');
  assert.match((await checkout.tryKit('status')).stderr, /kind export kubeconfig --name binnacle/);
  await succeed('kind', ['export', 'kubeconfig', '--name', 'binnacle']);
  for (const node of ['binnacle-worker', 'binnacle-control-plane']) {
    await succeed('docker', ['kill', node]);
    const { code, stderr } = await checkout.tryKit('up', '--yes');
    assert.equal(code, 1);
    assert.match(stderr, new RegExp(`docker start ${node}`));
  }
  await succeed('kind', ['delete', 'cluster', '--name', 'binnacle']);
}

async function buildAndRun(options: RunOptions): Promise<void> {
  await succeed('npm', ['run', '--silent', 'image'], options);
  const started = ['run', '--rm', '--network=none', 'localhost/binnacle:dev', '--version'];
  assert.match(await succeed('docker', started), /Binnacle Changed:/);
}

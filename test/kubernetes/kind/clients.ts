// Two declared clients in their own namespaces, from their declaration to the removal of one.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { Kubectl } from '../kit/kubectl.ts';
import { Application } from './application.ts';
import { STACK, type Checkout } from './checkout.ts';
import { ctlInPod } from './client-pod.ts';

const LIMIT_MS = 180_000;
const DENIED = { code: 'PermissionDenied' };

const cluster = new Kubectl('default');
const asRoot = (...args: string[]) =>
  cluster.run('exec', 'binnacle-0', '--', 'binnacle', 'ctl', ...args);

/** Formatted as the kit writes it back, so that it can be replaced later. */
const declaration = (name: string, generation = 1): string =>
  `    ${name}: { namespace: ${name}, credentialGeneration: ${generation}, permissions: [ { prefix: /${name}/, access: readwrite } ], limits: { requestsPerSecond: 200 } }\n`;

export class Clients {
  readonly #checkout: Checkout;
  readonly #shop: Application;
  readonly #billing: Application;

  /** @param endpoint where the host reaches the Service */
  constructor(checkout: Checkout, endpoint: string) {
    const directory = join(checkout.directory, '.binnacle/applications');
    this.#checkout = checkout;
    this.#shop = new Application('shop', endpoint, directory);
    this.#billing = new Application('billing', endpoint, directory);
  }

  get #both(): Application[] {
    return [this.#shop, this.#billing];
  }

  async declare(): Promise<void> {
    const text = `  binnacle:clients:\n${declaration('shop')}${declaration('billing')}`;
    this.#checkout.replace(STACK, 'config:\n', `config:\n${text}`);
    const { stderr } = await this.#checkout.tryKit('up', '--yes');
    assert.match(stderr, /clients.billing.namespace: the namespace billing does not exist/);
    for (const { name } of this.#both) await cluster.run('create', 'namespace', name);
    assert.match(await this.#checkout.kit('up', '--yes'), /authentication: enabled/);
    for (const each of this.#both) await each.start();
    await this.#assertIsolated();
  }

  /** Runs `work`, and checks that it changed these entries of both Secrets and failed no request. */
  async unharmedBy(work: () => Promise<unknown>, ...changed: string[]): Promise<void> {
    const before = this.#both.map((each) => changed.map((key) => each.entry(key)));
    await work();
    for (const [index, each] of this.#both.entries()) {
      const isNew = () => changed.every((key, at) => each.entry(key) !== before[index]?.[at]);
      const what = `new ${changed.join(' and ')} for ${each.name}`;
      await eventually(what, () => Promise.resolve(isNew() || undefined), LIMIT_MS);
      console.log(`       ${await each.verify()}`);
    }
  }

  async replaceKey(): Promise<void> {
    const billing = this.#billing;
    await billing.stopWriting();
    using leaked = billing.connect();
    using notYetConnected = billing.connect();
    await leaked.get('/billing/count');
    const key = billing.entry('tls.key');
    this.#checkout.replace(STACK, declaration('billing'), declaration('billing', 2));
    await this.#checkout.kit('up', '--yes');
    for (const client of [leaked, notYetConnected])
      await assert.rejects(client.get('/billing/count'), DENIED);
    const isNew = () => Promise.resolve(billing.entry('tls.key') !== key || undefined);
    await eventually('a new key for billing', isNew, LIMIT_MS);
    using replaced = billing.connect();
    assert.ok(await replaced.get('/billing/count'));
  }

  /** Runs after `replaceKey`. Members log every policy that they apply. */
  async losePolicy(): Promise<void> {
    const seen = async () => [
      (await cluster.run('logs', 'binnacle-0')).match(/.*applied the TLS policy.*/g),
      await asRoot('user', 'list'),
    ];
    const repair = async (job: string) => {
      await cluster.run('create', 'job', '--from=cronjob/binnacle-reconcile', job);
      await cluster.run('wait', '--for=condition=complete', `job/${job}`, '--timeout=180s');
      assert.doesNotMatch(await cluster.run('logs', `job/${job}`), /accept both|create user/);
      await cluster.run('delete', 'job', job);
    };
    const before = await seen();
    await cluster.run('delete', 'configmap', 'binnacle-tls');
    await eventually('the repair', () => cluster.get('configmap', 'binnacle-tls'), LIMIT_MS);
    await repair('after-deletion');
    // Without the reconciler, the old policy reaches the member, and the Job does the work.
    await cluster.run('scale', 'deployment/binnacle-reconciler', '--replicas=0');
    await cluster.run(
      'wait',
      '--for=delete',
      'pod',
      '-l',
      'app.kubernetes.io/component=reconciler',
      '--timeout=90s',
    );
    const data = { 'policy.json': '{"accept":"plain","advertise":"http"}', 'clients.json': null };
    await cluster.run('patch', 'configmap', 'binnacle-tls', '-p', JSON.stringify({ data }));
    const isIgnored = async () => {
      // Makes the kubelet refresh the mount.
      await cluster.run(
        'annotate',
        '--overwrite',
        'pod/binnacle-0',
        `binnacle.dev/refresh=${Date.now()}`,
      );
      return (await cluster.run('logs', 'binnacle-0')).includes('differs from') || undefined;
    };
    await eventually('the member ignores the old policy', isIgnored, LIMIT_MS);
    await repair('after-rollback');
    await cluster.run('scale', 'deployment/binnacle-reconciler', '--replicas=1');
    assert.deepEqual(await seen(), before);
    assert.match(await this.#checkout.kit('status'), /billing: ready \(user billing\.2\)/);
  }

  async removeOne(): Promise<void> {
    const [shop, billing] = [this.#shop, this.#billing];
    using open = billing.connect();
    using other = shop.connect();
    const watch = open.watch('/billing/', { prefix: true });
    const kept = other.watch('/shop/kept');
    await Promise.all([watch.created, kept.created]);
    const watchEnded = watch[Symbol.asyncIterator]()
      .next()
      .then(String, (error: unknown) => error);
    this.#checkout.replace(STACK, declaration('billing', 2), '');
    await this.#checkout.kit('up', '--yes');
    await assert.rejects(open.get('/billing/count'), DENIED);
    assert.match(String(await watchEnded), /permission denied/);
    const isGone = async () =>
      (await billing.kubectl.get('secret', billing.secretName)) === undefined;
    await eventually(
      'the deletion of the Secret',
      async () => (await isGone()) || undefined,
      LIMIT_MS,
    );
    await other.put('/shop/kept', 'x');
    assert.equal((await kept[Symbol.asyncIterator]().next()).done, false);
    console.log(`       ${await shop.verify()}`);
    await shop.stopWriting();
  }

  async correctDrift(): Promise<void> {
    await asRoot('role', 'grant-permission', 'shop', 'read', '--prefix', '/billing/');
    const selector = '--field-selector=reason=ClientDriftCorrected';
    const events = () => cluster.run('get', 'events', selector, '-o', 'jsonpath={..message}');
    assert.match(
      await eventually('an Event', async () => (await events()) || undefined, LIMIT_MS),
      /revoke read on \["\/billing\/", "\/billing0"\) from role shop/,
    );
    assert.doesNotMatch(await asRoot('role', 'get', 'shop'), /billing/);
  }

  /** Uses the Secret as the manual shows. */
  async useFromPod(): Promise<void> {
    const { kubectl, secretName } = this.#shop;
    assert.equal(await ctlInPod(kubectl, secretName, 'put', '/shop/pod', 'x'), 'OK');
  }

  async stop(): Promise<void> {
    for (const each of this.#both) await each.stop();
  }

  async #assertIsolated(): Promise<void> {
    for (const [one, other] of [this.#both, this.#both.toReversed()]) {
      using client = one!.connect();
      await assert.rejects(client.get(`/${other!.name}/count`), DENIED);
      await assert.rejects(client.put(`/${other!.name}/count`, ''), DENIED);
    }
    const job = '--as=system:serviceaccount:default:binnacle-reconcile';
    const may = async (...request: string[]) =>
      (await this.#shop.kubectl.try(['auth', 'can-i', ...request, job])).stdout.trim();
    assert.equal(await may('update', 'secret/binnacle-shop'), 'yes');
    assert.equal(await may('get', 'secret/other'), 'no');
    assert.equal(await may('create', 'secrets'), 'no');
  }
}

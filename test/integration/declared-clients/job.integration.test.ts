// The job's pass over declared clients. Users go to a real member; Kubernetes and the members' TLS
// are simulated.
import { X509Certificate } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  Client,
  optionsFromEnvironment,
  type ClientOptions,
} from '../../../node/src/foundation/client/index.ts';
import type { KitTls } from '../../../node/src/operations/cluster-config/index.ts';
import {
  CERTIFICATES,
  CONFIG_MAPS,
  KubernetesError,
  RBAC_ROLES,
  SECRETS,
  clientRoleName,
  type KitClient,
} from '../../../node/src/operations/kubernetes/index.ts';
import { parseClientState } from '../../../node/src/store/server-flags/client-state.ts';
import { base64, textsOf } from '../../../node/src/operations/rotation/entries.ts';
import { ClientJob } from '../../../node/src/operations/reconcile/clients/job.ts';
import { ClientTask } from '../../../node/src/operations/reconcile/clients/task.ts';
import { CertificateTask } from '../../../node/src/operations/reconcile/certificate-task.ts';
import { runTask } from '../../../node/src/operations/reconcile/testing/run-task.ts';
import { problemText } from '../../../node/src/operations/reconcile/clients/accounts.ts';
import { ISSUER_SETTINGS } from '../../../node/src/operations/rotation/testing/issuers.ts';
import {
  START_MS,
  testClient,
  testKit,
} from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { SimulatedCluster } from '../../../node/src/operations/reconcile/testing/simulated-cluster.ts';
import { isTrusted } from '../../../node/src/operations/rotation/testing/trust.ts';
import { TestServer } from '../../../node/src/tools/testing/index.ts';

const GRACE_MS = 60_000;
const OPTIONS = { gateTimeoutMs: 120_000, clientGraceMs: GRACE_MS };
const shop = testClient({ name: 'shop' });
const web = testClient({ name: 'web' });

let server: TestServer;
let cluster: SimulatedCluster;
let job: ClientJob;
let events: string[];

const world = () => ({
  api: cluster.api,
  endpoint: server.endpoint,
  query: (address: string) => cluster.query(address),
  now: () => cluster.now,
  sleep: (milliseconds: number) => cluster.sleep(milliseconds),
  print: () => {},
  emitEvent: ({ reason, message }: { reason: string; message: string }) =>
    Promise.resolve(void events.push(`${reason}: ${message}`)),
});

beforeEach(async () => {
  server = await TestServer.start();
  events = [];
  cluster = new SimulatedCluster(testKit({}, 1), {
    random: () => 0.5,
    startMs: START_MS,
    clientGraceMs: GRACE_MS,
  });
  // Members load everything at once.
  const sleep = cluster.sleep.bind(cluster);
  cluster.sleep = (milliseconds) => sleep(milliseconds).then(() => cluster.settle());
  job = new ClientJob(world(), cluster.kit, OPTIONS);
});
afterEach(async () => {
  job.close();
  await server.stop();
});

function configure(tls: Partial<KitTls>, ...clients: KitClient[]): void {
  cluster.configure({ ...testKit(tls, 1), ...(clients.length > 0 && { clients }) });
  for (const client of clients)
    cluster.api.put(RBAC_ROLES, { metadata: { name: clientRoleName(cluster.kit, client) } });
}

const runTlsJob = () =>
  runTask(
    new CertificateTask({ ...world(), syncClientSecrets: () => job.passOn() }, OPTIONS),
    world(),
    cluster.kit,
  );
const settleClients = () =>
  runTask(new ClientTask(job, world().now, OPTIONS), world(), cluster.kit);

async function install(tls: Partial<KitTls>, ...clients: KitClient[]): Promise<void> {
  configure(tls, ...clients);
  await job.sync().catch(() => {});
  await runTlsJob();
  cluster.api.put(CONFIG_MAPS, { metadata: { name: 'binnacle-cluster' } });
}

function secret(name: string): Record<string, string> {
  const found = cluster.api.peek(SECRETS, `binnacle-${name}`);
  return found === undefined ? {} : textsOf(found);
}

const connect = (login: Partial<ClientOptions>) =>
  new Client({ ...login, endpoints: [server.endpoint] });
const asClient = (name: string) => connect(optionsFromEnvironment(secret(name)));
const asRoot = () => connect({ user: 'root', password: secret('login')['password'] ?? '' });

describe('with passwords', () => {
  const plain = { mode: 'plain' } as const;

  test('a client gets its own keys, and loses them with its password or its declaration', async () => {
    await install(plain, shop, web);
    expect(await job.sync()).toEqual([]);
    expect(secret('shop')).toMatchObject({
      username: 'shop',
      endpoints: 'http://binnacle.c.svc:2379',
    });
    using first = asClient('shop');
    await first.put('/shop/a', '1');
    await expect(first.get('/web/a')).rejects.toMatchObject({ code: 'PermissionDenied' });

    configure(plain, { ...shop, credentialGeneration: 2 }, web);
    await job.sync();
    configure(plain, shop, web); // a rollback
    await job.sync();
    await expect(first.get('/shop/a')).rejects.toMatchObject({ code: 'AuthFailed' });
    using second = asClient('shop');
    expect((await second.get('/shop/a'))?.text()).toBe('1');

    configure(plain);
    await job.sync();
    using root = asRoot();
    expect(await root.auth.users()).toEqual(['root']);
    expect(events.filter((event) => event.startsWith('ClientDrift'))).toEqual([]);
  });

  test('a running cluster gets its login before authentication, and the client its Secret after', async () => {
    await install(plain);
    configure(plain, shop);
    await expect(job.sync()).rejects.toThrow('have had time to load Secret binnacle-login');
    using anonymous = connect({});
    await anonymous.put('still', 'open');
    expect(secret('shop')).toEqual({});
    await cluster.sleep(2 * GRACE_MS);
    expect(await job.sync()).toEqual([]);
    await expect(anonymous.get('still')).rejects.toMatchObject({ code: 'UserEmpty' });
    expect(secret('shop')).toHaveProperty('password');
  });

  test('drift in the store and in the Secret is corrected and reported', async () => {
    await install(plain, shop);
    await job.sync();
    await job.sync();
    const before = secret('shop');
    using root = asRoot();
    await root.auth.deleteUser('shop');
    await root.auth.addUser('shop');
    await root.auth.grantRole('shop', 'shop');
    await root.auth.disable();
    cluster.api.remove(SECRETS, 'binnacle-shop');
    events = [];
    await job.sync();
    expect(events).toEqual([
      expect.stringMatching(
        /^ClientDriftCorrected: enable authentication; .*password of user shop/,
      ),
      'ClientSecretWritten: wrote Secret c/binnacle-shop (new)',
    ]);
    expect(secret('shop')).toEqual(before);
    using client = asClient('shop');
    await client.put('/shop/a', '1');
  });

  test('a user or Secret that was created by hand is an error for that client only', async () => {
    using anonymous = connect({});
    await anonymous.auth.addUser('web', 'own');
    cluster.api.put(SECRETS, { metadata: { name: 'binnacle-jobs' }, data: base64({ a: 'own' }) });
    await install(plain, testClient({ name: 'jobs' }), shop, web);
    expect((await job.sync()).map(problemText)).toEqual([
      expect.stringContaining('clients.web: the user web already exists'),
      expect.stringContaining('clients.jobs: Secret c/binnacle-jobs already exists'),
    ]);
    expect([secret('web'), secret('jobs')]).toEqual([{}, { a: 'own' }]);
    expect(secret('shop')).toHaveProperty('password');
  });

  test('a webhook that is down holds up neither other clients nor the Job, and is recorded', async () => {
    await install(plain, shop, web);
    const apply = cluster.api.apply.bind(cluster.api);
    const failure = new KubernetesError(500, 'InternalError', 'failed calling webhook', 'patch');
    cluster.api.apply = (of, object) =>
      object.metadata.name === 'binnacle-shop' ? Promise.reject(failure) : apply(of, object);
    expect(await settleClients()).toEqual({
      reason: 'Degraded',
      message: expect.stringMatching(/^clients.shop: .*webhook/),
    });
    expect(secret('web')).toHaveProperty('password');
    const { report } = parseClientState(
      cluster.api.peek(CONFIG_MAPS, 'binnacle-tls')?.data?.['clients.json'],
    );
    expect(report?.clients).toEqual([
      { name: 'shop', problem: expect.stringContaining('webhook') },
      { name: 'web', problem: '' },
    ]);
  });

  test('limits that were set by hand are kept alongside declared ones', async () => {
    const key = '_binnacle/limits/prefix//shop/';
    await install(plain, { ...shop, limits: { keys: 5 } });
    using root = asRoot();
    await root.put(key, '{"storedBytes":900}');
    await job.sync();
    expect((await root.get(key))?.text()).toBe('{"storedBytes":900,"keys":5}');
    configure(plain, shop);
    await job.sync();
    expect((await root.get(key))?.text()).toBe('{"storedBytes":900}');
  });

  test('the store remembers revocations when both ConfigMaps are lost', async () => {
    await install(plain, shop);
    const userAt = async (credentialGeneration: number) => {
      configure(plain, { ...shop, credentialGeneration });
      for (const name of ['binnacle-tls', 'binnacle-tls-copy'])
        cluster.api.remove(CONFIG_MAPS, name);
      await runTlsJob();
      await job.sync();
      return secret('shop')['username'];
    };
    const users = [await userAt(1), await userAt(2), await userAt(1), await userAt(2)];
    expect(users).toEqual(['shop', 'shop.2', 'shop.2', 'shop.3']);
  });

  test("authentication is not enabled while root's password is unknown", async () => {
    using anonymous = connect({});
    await anonymous.auth.addUser('root', 'own');
    await anonymous.auth.grantRole('root', 'root');
    await install(plain, shop);
    await expect(job.sync()).rejects.toThrow('in Secret binnacle-login');
    const data = base64({ username: 'root', password: 'own\n' });
    cluster.api.put(SECRETS, { metadata: { name: 'binnacle-login' }, data });
    expect(await job.sync()).toEqual([]);
  });
});

describe('with certificates', () => {
  /** The test member has no TLS, so record the user as the pass over the store would. */
  function provision(user: string, serial = 1): void {
    const map = cluster.api.peek(CONFIG_MAPS, 'binnacle-tls')!;
    const credentials = { shop: { serial, generation: serial, isRemoved: false } };
    const state = JSON.stringify({ credentials, applied: '', users: { shop: user } });
    cluster.api.put(CONFIG_MAPS, { ...map, data: { ...map.data, 'clients.json': state } });
  }

  test('a client that loads its Secret as late as allowed connects throughout renewal and rotation', async () => {
    await install({}, shop);
    provision('shop');
    await job.syncSecrets();
    const history = [{ atMs: 0, entries: secret('shop') }];
    cluster.api.onWrite = () => {
      history.push({ atMs: cluster.nowMs, entries: secret('shop') });
      const { entries } = history.findLast(({ atMs }) => atMs <= cluster.nowMs - GRACE_MS)!;
      const { pair, bundle } = cluster.side('binnacle-server-tls')!;
      for (const loaded of [entries, secret('shop')]) {
        expect(isTrusted(loaded['tls.crt']!, bundle, cluster.now)).toBe(true);
        expect(isTrusted(pair.certificate, loaded['ca.crt']!, cluster.now)).toBe(true);
      }
    };
    const certificates = new Set([secret('shop')['tls.crt']]);
    const changes = [{ certificateGeneration: 2 }, { caGeneration: 2 }, {}];
    for (const tls of changes) {
      await cluster.sleep(tls === changes.at(-1) ? 300 * 86_400_000 : GRACE_MS);
      configure(tls, shop);
      await runTlsJob();
      expect(await job.syncSecrets()).toEqual([]);
      certificates.add(secret('shop')['tls.crt']);
      expect(secret('shop')['ca.crt']).toBe(secret('client-tls')['ca.crt']);
    }
    expect(certificates.size).toBe(4);
  });

  test('keys can be renamed, and the variables follow', async () => {
    const keys = { ...shop.secret.keys, certificate: 'client.pem' };
    await install({}, { ...shop, secret: { ...shop.secret, mountPath: '/tls/', keys } });
    provision('shop');
    await job.syncSecrets();
    const entries = secret('shop');
    expect(entries).not.toHaveProperty('ETCDCTL_PASSWORD');
    expect(entries['ETCDCTL_CERT']).toBe('/tls/client.pem');
    const { tls } = optionsFromEnvironment(entries);
    expect(new X509Certificate(tls!.cert!).subject).toBe('CN=shop');
  });

  test('those of cert-manager are copied, and hold up a CA rotation until they are replaced', async () => {
    await install(ISSUER_SETTINGS['cert-manager'], shop);
    provision('shop');
    expect(await job.syncSecrets()).toEqual([]);
    const old = secret('shop')['tls.crt']!;
    expect(old).toBe(secret('client-shop-tls')['tls.crt']);
    const next = { ...ISSUER_SETTINGS['cert-manager'], caGeneration: 2 };
    configure(next, shop);
    const { api } = cluster;
    const certificate = api.peek(CERTIFICATES, 'binnacle-client-shop-tls')!;
    api.remove(CERTIFICATES, 'binnacle-client-shop-tls');
    await expect(runTlsJob()).rejects.toThrow(
      'clients.shop: its certificate is still from the old CA',
    );
    expect(isTrusted(old, secret('server-tls')['ca.crt']!, cluster.now)).toBe(true);
    api.put(CERTIFICATES, certificate);
    await runTlsJob();
    expect(isTrusted(old, secret('server-tls')['ca.crt']!, cluster.now)).toBe(false);
    expect(cluster.broken).toEqual([]);
  });

  test('the job fails if a client is left without a working certificate', async () => {
    await install(ISSUER_SETTINGS['cert-manager'], shop);
    provision('shop');
    cluster.api.remove(CERTIFICATES, 'binnacle-client-shop-tls');
    cluster.api.remove(SECRETS, 'binnacle-client-shop-tls');
    job.sync = () => job.syncSecrets();
    await expect(settleClients()).rejects.toThrow('clients.shop: it has no working certificate');
  });

  test('a provided one stays with its owner, so the Secret has no key', async () => {
    await install({}, shop);
    configure({ issuer: 'provided' }, { ...shop, commonName: 'shop.example.com' });
    provision('shop.example.com');
    expect(await job.syncSecrets()).toEqual([]);
    const keys = Object.keys(secret('shop')).sort();
    expect(keys).toEqual([
      'ETCDCTL_CACERT',
      'ETCDCTL_ENDPOINTS',
      'ca.crt',
      'endpoints',
      'password',
      'username',
    ]);
  });
});

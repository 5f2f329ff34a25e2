// A primary and its standby, each with the built-in CA, and one trust bundle that lists both CAs.
// The steps are those of docs/tasks/standby-clients.md.
import { beforeEach, expect, test } from 'vitest';
import type { KitFile } from '../cluster-config/index.ts';
import { CONFIG_MAPS, RBAC_ROLES, SECRETS, clientRoleName } from '../kubernetes/index.ts';
import { writeClientState } from '../../store/server-flags/client-state.ts';
import { CertificateTask } from './certificate-task.ts';
import { readableCertificates } from '../rotation/certificates.ts';
import { ClientJob } from './clients/job.ts';
import { textsOf } from '../rotation/entries.ts';
import { testClient, testKit } from '../cluster-config/testing/kit.ts';
import { randomFrom } from './testing/random.ts';
import { runTask } from './testing/run-task.ts';
import { SimulatedCluster, casOf } from './testing/simulated-cluster.ts';
import { handshake, isTrusted, type Side } from '../rotation/testing/trust.ts';

const OPTIONS = { gateTimeoutMs: 600_000, clientGraceMs: 60_000 };
const trustBundle = { kind: 'ConfigMap', name: 'sites', key: 'ca.crt' } as const;
const shop = testClient({ name: 'shop' });
const CLIENT_SECRETS = ['binnacle-client-tls', 'binnacle-shop'];

/** Both have the same name, so their CAs have the same subject. */
class Site {
  readonly cluster: SimulatedCluster;

  constructor(seed: number) {
    const options = { random: randomFrom(seed), startMs: Date.now(), clientGraceMs: 60_000 };
    this.cluster = new SimulatedCluster({ ...testKit({}, 1), clients: [shop] }, options);
    const role = clientRoleName(this.cluster.kit, shop);
    this.cluster.api.put(RBAC_ROLES, { metadata: { name: role } });
  }

  ca(key = 'tls.crt'): string {
    return textsOf(this.cluster.api.peek(SECRETS, 'binnacle-ca'))[key]!;
  }

  side(name: string): Side {
    return this.cluster.side(name)!;
  }

  async install(tls: Partial<KitFile['tls']> = {}): Promise<void> {
    const { api } = this.cluster;
    await this.deploy(tls);
    api.put(CONFIG_MAPS, { metadata: { name: 'binnacle-cluster' } });
    // As after a pass over the store.
    const state = { ledger: new Map([['shop', 1]]), applied: '', serial: 1 };
    const text = writeClientState({ ...state, users: { shop: 'shop' } });
    for (const name of ['binnacle-tls', 'binnacle-tls-copy']) {
      const map = api.peek(CONFIG_MAPS, name)!;
      api.put(CONFIG_MAPS, { ...map, data: { ...map.data, 'clients.json': text } });
    }
    await this.deploy();
  }

  publish(...cas: string[]): void {
    const data = { 'ca.crt': cas.join('') };
    this.cluster.api.put(CONFIG_MAPS, { metadata: { name: 'sites' }, data });
  }

  async deploy(tls: Partial<KitFile['tls']> = {}) {
    const { cluster } = this;
    cluster.configure({ ...cluster.kit, tls: { ...cluster.kit.tls, ...tls } });
    const world = {
      api: cluster.api,
      query: (address: string) => cluster.query(address),
      now: () => cluster.now,
      sleep: (milliseconds: number) => cluster.sleep(milliseconds),
      print: () => {},
      emitEvent: () => Promise.resolve(),
    };
    const job = new ClientJob(world, cluster.kit, OPTIONS);
    const task = new CertificateTask({ ...world, syncClientSecrets: () => job.passOn() }, OPTIONS);
    const outcome = await runTask(task, world, cluster.kit);
    await job.passOn();
    cluster.settle();
    expect(cluster.broken).toEqual([]);
    return outcome;
  }
}

let primary: Site;
let standby: Site;
/** The moments at which a client of one site could not have connected to the other. */
let outages: string[];

function noteOutages(): void {
  for (const [from, to] of [
    [primary, standby],
    [standby, primary],
  ] as const)
    for (const name of CLIENT_SECRETS) {
      const [client, server] = [from.side(name), to.side('binnacle-server-tls')];
      const now = new Date();
      if (!isTrusted(client.pair.certificate, server.bundle, now)) outages.push(`${name} rejected`);
      if (!isTrusted(server.pair.certificate, client.bundle, now)) outages.push(`${name} rejects`);
    }
}

async function publishAtBoth(order: readonly Site[], ...cas: string[]): Promise<void> {
  for (const site of order) {
    site.publish(...cas);
    await site.deploy();
  }
}

const reaches = (client: Side, to: Site) =>
  handshake(to.side('binnacle-server-tls'), client, 'localhost');

beforeEach(async () => {
  [primary, standby, outages] = [new Site(1), new Site(2), []];
  await primary.install();
  standby.publish(primary.ca());
  await standby.install({ trustBundle });
  primary.publish(primary.ca(), standby.ca());
  await primary.deploy({ trustBundle });
  await publishAtBoth([standby], primary.ca(), standby.ca());
  for (const { cluster } of [primary, standby]) {
    const { onWrite } = cluster.api;
    cluster.api.onWrite = (...written) => (onWrite?.(...written), noteOutages());
  }
});

test('the clients of each site reach the other, but its members are no peers', async () => {
  for (const name of CLIENT_SECRETS) {
    expect(await reaches(primary.side(name), standby)).toBeUndefined();
    expect(await reaches(standby.side(name), primary)).toBeUndefined();
  }
  for (const site of [primary, standby])
    expect(readableCertificates(site.side('binnacle-peer-tls').bundle).map(String)).toEqual([
      site.ca(),
    ]);
});

test.each(['primary', 'standby'])('a CA rotation at the %s locks no client out', async (which) => {
  const [own, other] = which === 'primary' ? [primary, standby] : [standby, primary];
  const [former, startedEarlier] = [own.side('binnacle-shop'), other.side('binnacle-shop')];
  const waiting = await own.deploy({ caGeneration: 2 });
  expect(outages).toEqual([]);
  expect(waiting).toMatchObject({ reason: 'Degraded', message: expect.stringMatching(/next.crt/) });

  await publishAtBoth([other, own], own.ca(), own.ca('next.crt'), other.ca());
  expect(own.side('binnacle-shop').pair).not.toEqual(former.pair);
  for (const site of [own, other]) expect(await reaches(former, site)).toBeUndefined();

  await publishAtBoth([own, other], own.ca(), other.ca());
  expect(outages).toEqual([]);
  for (const site of [own, other]) {
    expect(casOf(site.side('binnacle-server-tls'))).toHaveLength(2);
    expect(await reaches(own.side('binnacle-shop'), site)).toBeUndefined();
    // It has read ca.crt before the rotation.
    expect(await reaches(startedEarlier, site)).toBeUndefined();
    expect(await reaches(former, site)).toBeDefined();
  }
});

test('both sites can rotate at the same time', async () => {
  const sites = [primary, standby];
  for (const site of sites) await site.deploy({ caGeneration: 2 });
  const [current, next] = ['tls.crt', 'next.crt'].map((key) => sites.map((site) => site.ca(key)));
  primary.publish(...current!, next![1]!);
  await primary.deploy();
  await publishAtBoth([standby, primary], ...current!, ...next!);
  await publishAtBoth(sites, ...next!);
  expect(outages).toEqual([]);
  expect(sites.map((site) => site.ca())).toEqual(next);
  for (const site of sites) expect(casOf(site.side('binnacle-shop'))).toHaveLength(2);
});

test('after a leak, a bundle without the old CA does not delay the rotation', async () => {
  const leaked = primary.side('binnacle-shop');
  await publishAtBoth([standby, primary], standby.ca());
  expect(await primary.deploy({ caGeneration: 2 })).toMatchObject({ reason: 'UpToDate' });
  await publishAtBoth([standby, primary], primary.ca(), standby.ca());
  for (const site of [primary, standby]) {
    expect(await reaches(leaked, site)).toBeDefined();
    expect(await reaches(primary.side('binnacle-shop'), site)).toBeUndefined();
  }
});

test('a bundle without the CA of another cluster does not delay a rotation', async () => {
  const before = primary.ca();
  await publishAtBoth([primary], before);
  expect(await primary.deploy({ caGeneration: 2 })).toMatchObject({ reason: 'UpToDate' });
  expect(primary.ca()).not.toBe(before);
});

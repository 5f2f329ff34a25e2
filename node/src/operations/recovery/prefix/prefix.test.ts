import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Client, GrpcStatus, StatusError, Txn } from '../../../foundation/client/index.ts';
import { TestServer } from '../../../tools/testing/index.ts';
import { ArchivedCluster } from '../testing/archived-cluster.ts';
import { rewriteCollected } from './collected.ts';
import { kubernetesWarnings, rejectHarmful } from './kubernetes-warnings.ts';
import { differenceOf } from './difference.ts';
import { matcherOf, type KeySelection } from './selection.ts';
import { writeBack, type WritePolicy } from './write-back.ts';

let past: ArchivedCluster;
let server: TestServer;
let client: Client;

beforeEach(async () => {
  past = await ArchivedCluster.start();
  server = await TestServer.start();
  client = new Client({ endpoints: [server.endpoint] });
});

afterEach(async () => {
  vi.restoreAllMocks();
  client.close();
  await server.stop();
  await past.stop();
});

const select = (more: Partial<KeySelection>): KeySelection => ({
  prefixes: [],
  namespaces: [],
  kubernetesPrefix: '/registry',
  ...more,
});
const APP = select({ prefixes: ['app/'] });
const DEFAULTS: WritePolicy = { onConflict: 'keep', expiredLeases: 'regrant' };

async function restore(policy: Partial<WritePolicy> = {}, selection = APP) {
  const { keys } = await differenceOf(past.state, client, selection);
  return writeBack(past.state, client, keys, { ...DEFAULTS, ...policy });
}

async function current(): Promise<Record<string, string>> {
  const { kvs } = await client.range('', { prefix: true });
  return Object.fromEntries(kvs.map((kv) => [kv.keyText(), kv.text()]));
}

test.each([
  ['keep', { 'app/modified': 'now', 'app/created': 'now' }],
  ['overwrite', { 'app/modified': 'then', 'app/created': 'now' }],
  ['exact', { 'app/modified': 'then' }],
] as const)(
  'conflicts are resolved with %s, and other keys are untouched',
  async (onConflict, expected) => {
    for (const key of ['app/deleted', 'app/modified', 'app/same', 'other', 'gone'])
      past.put(key, 'then');
    for (const key of ['app/modified', 'app/created', 'other']) await client.put(key, 'now');
    const { revision } = await client.put('app/same', 'then');
    await restore({ onConflict }, select({ prefixes: ['app/', 'app/d', 'app/'] }));
    expect(await current()).toEqual({
      'app/deleted': 'then',
      'app/same': 'then',
      other: 'now',
      ...expected,
    });
    expect((await client.get('app/same'))?.modRevision).toBe(revision);
    expect(await restore({ onConflict })).toEqual({ written: 0, deleted: 0, skipped: [] });
  },
);

test('more keys and bytes than one transaction takes', async () => {
  for (let i = 0; i < 300; i++) past.put(`app/${i}`, i < 3 ? 'x'.repeat(1024 ** 2) : 'v');
  expect((await restore()).written).toBe(300);
  expect(await client.count('app/', { prefix: true })).toBe(300);
});

test('a key that a client changes after the comparison is not overwritten', async () => {
  for (const key of ['app/a', 'app/b']) past.put(key, 'then');
  const { keys } = await differenceOf(past.state, client, APP);
  await client.put('app/a', 'meanwhile');
  const report = await writeBack(past.state, client, keys, { ...DEFAULTS, onConflict: 'exact' });
  expect(report).toEqual({ written: 1, deleted: 0, skipped: ['app/a'] });
  expect(await current()).toEqual({ 'app/a': 'meanwhile', 'app/b': 'then' });
});

test('a transaction whose response is lost is not applied twice', async () => {
  past.put('app/a', 'then');
  const spy = vi.spyOn(Txn.prototype, 'commit').mockImplementationOnce(async function (this: Txn) {
    spy.mockRestore();
    await this.commit();
    throw new StatusError(GrpcStatus.Unavailable, 'connection dropped');
  });
  expect(await restore()).toEqual({ written: 1, deleted: 0, skipped: [] });
  expect((await client.get('app/a'))?.version).toBe(1);
});

test.each([
  ['regrant', 8n],
  ['detach', 0n],
  ['skip', undefined],
] as const)('a lease that is gone: %s', async (expiredLeases, expected) => {
  for (const id of [7n, 8n]) past.apply({ leaseGrant: { id, ttl: 600 } });
  past.put('app/alive', 'v', 7n);
  past.put('app/expired', 'v', 8n);
  past.put('app/renewed', 'v', 8n);
  for (const id of [7n, 9n]) await client.leases.grant(900, { id });
  await client.put('app/renewed', 'v', { lease: 9n });
  await restore({ expiredLeases, onConflict: 'exact' });
  const leases = ['alive', 'expired', 'renewed'].map(
    async (key) => (await client.get(`app/${key}`))?.lease,
  );
  expect(await Promise.all(leases)).toEqual([7n, expected, 9n]);
  expect((await client.leases.timeToLive(8n)).grantedTtl).toBe(expected === 8n ? 600 : 0);
});

describe('a Kubernetes namespace', () => {
  const SHOP = select({ namespaces: ['shop'] });
  const json = (uid: string, ...owners: string[]): string =>
    JSON.stringify({ metadata: { uid, ownerReferences: owners.map((owner) => ({ uid: owner })) } });
  const field = (number: number, content: string): string =>
    String.fromCharCode((number << 3) | 2, content.length) + content;
  const protobuf = (uid: string, owner: string): string =>
    `k8s\0${field(2, field(1, field(5, uid) + field(13, field(4, owner))))}`;

  test('covers every resource type, and nothing that only has its name', async () => {
    const inside = [
      'example.com/widgets/shop/w',
      'namespaces/shop',
      'pods/shop/p',
      'services/endpoints/shop/s',
      'services/specs/shop/s',
    ].map((key) => `/registry/${key}`);
    const outside = [
      'clusterroles/shop',
      'example.com/gadgets/shop',
      'example.com/shop/x',
      'health',
      'namespaces/shop-2',
      'pods/other/shop',
      'pods/shop-2/p',
    ].map((key) => `/registry/${key}`);
    for (const key of [...inside, ...outside]) past.put(key, 'v');
    await client.put('/registry/secrets/shop/new', 'v');
    await restore({ onConflict: 'exact' }, SHOP);
    expect(Object.keys(await current())).toEqual(inside);
    expect([...inside, ...outside].filter(matcherOf(SHOP))).toEqual(inside);
  });

  test('is written first, then owners before their dependents, under unchanged keys', async () => {
    const objects = {
      'pods/shop/adopted': protobuf('p', 'rs'),
      'secrets/shop/encrypted': 'k8s:enc:aescbc:v1:key1:…',
      'example.com/a/shop/cycle-1': json('c1', 'c2'),
      'example.com/a/shop/cycle-2': json('c2', 'c1'),
      'replicasets/shop/web': protobuf('rs', 'app'),
      'example.com/apps/shop/web': json('app', 'outside'),
      'namespaces/shop': json('ns'),
    };
    for (const [key, value] of Object.entries(objects)) past.put(`/registry/${key}`, value);
    const { keys } = await differenceOf(past.state, client, SHOP);
    expect(keys.map(({ key }) => key.slice('/registry/'.length))).toEqual([
      'namespaces/shop',
      'example.com/apps/shop/web',
      'replicasets/shop/web',
      'pods/shop/adopted',
      'secrets/shop/encrypted',
      'example.com/a/shop/cycle-1',
      'example.com/a/shop/cycle-2',
    ]);
  });

  test('is reported if it was already terminating', async () => {
    past.put(
      '/registry/namespaces/shop',
      '{"metadata":{"uid":"ns","deletionTimestamp":"2026-01-01T00:00:00Z"}}',
    );
    expect(await warningsFor()).toEqual([
      expect.stringContaining('shop was already being deleted'),
    ]);
    await expect(warningsFor().then(rejectHarmful)).rejects.toThrow('nothing was restored');
  });

  async function warningsFor(selection = SHOP): Promise<string[]> {
    const { keys } = await differenceOf(past.state, client, selection);
    return kubernetesWarnings(past.state, client, selection, keys);
  }

  test('is reported if a volume or definition is gone, unless that is restored too', async () => {
    const definition = '/registry/apiextensions.k8s.io/customresourcedefinitions/apps.example.com';
    for (const key of [definition, '/registry/example.com/apps/shop/web']) past.put(key, json(key));
    const boundTo = (uid: string) => JSON.stringify({ spec: { claimRef: { uid } } });
    for (const name of ['gone', 'kept', 'taken']) {
      const claim = field(1, field(5, name)) + field(2, field(3, `pv-${name}`));
      past.put(`/registry/persistentvolumeclaims/shop/${name}`, `k8s\0${field(2, claim)}`);
      past.put(`/registry/persistentvolumes/pv-${name}`, boundTo(name));
    }
    await client.put('/registry/persistentvolumes/pv-kept', boundTo('kept'));
    await client.put('/registry/persistentvolumes/pv-taken', boundTo('other'));
    const taken = expect.stringContaining('pv-taken is bound to another claim');
    const prefixes = ['/registry/persistentvolumes/pv-gone', definition];
    const [volume, kind] = prefixes.map((key) => expect.stringContaining(`--prefix ${key}`));
    expect(await warningsFor()).toEqual([volume, taken, kind]);
    await expect(warningsFor().then(rejectHarmful)).resolves.toBeUndefined();
    expect(await warningsFor({ ...SHOP, prefixes })).toEqual([taken]);
  });

  test('is reported if another Service has taken an address or a node port', async () => {
    // An unset node port is stored as 0.
    const service = (ip: string, port = 0) =>
      `k8s\0${field(2, field(2, field(1, String.fromCharCode(5 << 3, port)) + field(3, ip)))}`;
    past.put('/registry/services/specs/shop/web', service('10.0.0.7', 99));
    past.put('/registry/services/specs/shop/headless', service('None'));
    const others = { a: service('10.0.0.7'), b: service('10.0.0.8', 99), c: service('None') };
    for (const [name, value] of Object.entries(others))
      await client.put(`/registry/services/specs/default/${name}`, value);
    expect((await warningsFor()).map((warning) => warning.split(',')[0])).toEqual([
      'the cluster IP 10.0.0.7 of the Service shop/web now belongs to default/a',
      'the node port 99 of the Service shop/web now belongs to default/b',
    ]);
    await expect(warningsFor().then(rejectHarmful)).rejects.toThrow('default/a');
  });

  const SECRET = '/registry/secrets/shop/password';

  test('has an encrypted Secret written directly after whatever may have adopted it', async () => {
    const owner = '/registry/example.com/apps/shop/db';
    const later = '/registry/pods/shop/later';
    past.put(SECRET, 'k8s:enc:unowned');
    past.put(owner, json('db'));
    past.put(SECRET, 'k8s:enc:adopted');
    past.put(later, json('later'));
    const { keys } = await differenceOf(past.state, client, SHOP);
    expect(keys.map(({ key }) => key)).toEqual([owner, SECRET, later]);
  });

  test.each([1, Infinity])(
    'has an object that is collected %d times restored or reported',
    async (times) => {
      past.put(SECRET, 'k8s:enc:adopted');
      const { keys } = await differenceOf(past.state, client, SHOP);
      const write = (some: typeof keys) => writeBack(past.state, client, some, DEFAULTS);
      await write(keys);
      let rounds = 0;
      const collect = async () => rounds++ < times && client.delete(SECRET);
      const reported = await rewriteCollected(client, keys, write, collect);
      expect([reported, Object.keys(await current())]).toEqual(
        times === 1 ? [[], [SECRET]] : [[SECRET], []],
      );
    },
  );
});

test('the locks of live sessions are neither taken from their holders nor given back', async () => {
  past.apply({ leaseGrant: { id: 0xabn, ttl: 600 } });
  past.put('app/lock/ab', '', 0xabn);
  for (const id of [0xabn, 0xcdn]) await client.leases.grant(600, { id });
  await client.put('app/lock/cd', '', { lease: 0xcdn });
  await client.put('app/other', '', { lease: 0xcdn });
  expect((await differenceOf(past.state, client, APP)).liveLocks).toBe(2);
  await restore({ onConflict: 'exact' });
  expect(await current()).toEqual({ 'app/lock/cd': '' });
});

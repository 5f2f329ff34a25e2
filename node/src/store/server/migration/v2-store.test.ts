import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Membership, entryRequest, v2RequestIn, type ClusterMember } from '../../apply/index.ts';
import { SILENT_LOGGER, bytesFromLatin1, utf8FromText } from '../../../foundation/base/index.ts';
import { MemoryBackend } from '../../storage/mvcc/testing/memory-backend.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { V2Request } from '../../../foundation/wire/gen/etcdserver.ts';
import { Entry } from '../../../foundation/wire/gen/raft.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { AlarmRequest } from '../../../foundation/wire/gen/rpc.ts';
import { assertNoV2Keys } from './v2-keys.ts';
import { adoptReceivedV2Store } from './v2-store.ts';
import { buildConfig } from '../../server-flags/build-config.ts';

const config = buildConfig(new Map());

const member = (id: bigint, isLearner = false): ClusterMember => ({
  id,
  isLearner,
  name: `m${id}`,
  peerUrls: [`http://m${id}:2380`],
  clientUrls: [`http://m${id}:2379`],
});

function membershipIn(backend: MemoryBackend, members: readonly ClusterMember[] = []): Membership {
  const options = { clusterId: 1n, localId: 1n, maxLearners: 1, logger: SILENT_LOGGER };
  const membership = new Membership(options);
  membership.recover(backend);
  for (const one of members) membership.add(one);
  return membership;
}

test.each([
  ['3.5.0', [member(1n), member(2n)]],
  ['3.6.0', [member(1n), member(2n, true), member(3n)]],
])('a snapshot of cluster version %s gives the right members', (version, expected) => {
  const backend = new MemoryBackend();
  const stored = membershipIn(backend, [member(1n), member(2n, true), member(3n)]);
  stored.setClusterVersion(version);
  const actual = membershipIn(new MemoryBackend(), [member(1n), member(2n), member(3n)]);
  actual.remove(3n);
  adoptReceivedV2Store(config, stored, actual.toV2Store());
  expect(stored.list()).toEqual(expected);
  expect(membershipIn(backend).list()).toEqual(expected);
  expect(membershipIn(backend).isRemoved(3n)).toBe(version === '3.5.0');
});

const v2 = (method: string, path: string, more: Partial<V2Request> = {}): Entry => {
  const texts = { method: bytesFromLatin1(method), path: bytesFromLatin1(path) };
  return Entry.create({ data: encode(V2Request, V2Request.create({ id: 1n, ...texts, ...more })) });
};

test.each([
  ['a key', [v2('PUT', '/1/a')], '(/a)'],
  ['a key that is not UTF-8', [v2('PUT', '/1/\xff')], '(/\xff)'],
  ['an in-order key', [v2('POST', '/1/queue')], '(/queue/*)'],
  ['a conditional delete', [v2('PUT', '/1/a'), v2('DELETE', '/1/a', { prevIndex: 5 })], '(/a)'],
  ['a sibling', [v2('PUT', '/1/ab'), v2('DELETE', '/1/a', { recursive: true })], '(/ab)'],
  ['many keys', [...'abcde'].map((key) => v2('PUT', `/1/${key}`)), '(/a, /b, /c and 2 more)'],
])('%s in the log is reported', (_, entries, keys) => {
  expect(() => assertNoV2Keys(config, [], entries)).toThrow(keys);
});

test('requests that leave no key are harmless', () => {
  const entries = [
    v2('PUT', '/0/version', { val: utf8FromText('3.5.0') }),
    v2('PUT', '/1/directory', { dir: true }),
    v2('QGET', '/1/a'),
    v2('SYNC', ''),
    v2('DELETE', '/1/stored', { recursive: true }),
  ];
  expect(() => assertNoV2Keys(config, ['/1/stored/key'], entries)).not.toThrow();
});

test('a v2 request is told from a v3 request that starts with any ID', async () => {
  await fc.assert(
    fc.property(fc.bigInt(1n, 2n ** 64n - 1n), (id) => {
      const v3 = InternalRaftRequest.create({ id, alarm: AlarmRequest.create() });
      expect(v2RequestIn(encode(InternalRaftRequest, v3))).toBeUndefined();
      const { data } = v2('PUT', '/0/version', { id, val: utf8FromText('3.5.0') });
      expect(entryRequest(data).clusterVersionSet).toEqual({ ver: '3.5.0' });
    }),
  );
});

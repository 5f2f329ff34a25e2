// Which data belongs to another cluster, and which only has URLs that are to be updated.
import { expect, test } from 'vitest';
import { originOf } from './copied-data.ts';
import { podsOf } from './pods.ts';

const here = podsOf(
  { statefulSet: 'my-etcd', service: 'my-etcd-headless', clusterDomain: 'cluster.local' },
  { POD_NAME: 'my-etcd-0', POD_NAMESPACE: 'db' },
);

/** `#` is the ordinal. */
function membersAt(name: string, url: string, count = 3) {
  return Array.from({ length: count }, (_, i) => ({
    id: BigInt(i + 1),
    name: name.replace('#', `${i}`),
    peerUrls: [url.replace('#', `${i}`)],
    clientUrls: [],
    isLearner: false,
  }));
}

const originAt = (name: string, url: string, count?: number) =>
  originOf(here, { memberId: 1n, members: membersAt(name, url, count), owner: undefined });

test.each([
  ['its own', 'https://my-etcd-#.my-etcd-headless.db.svc.cluster.local:2380'],
  ["Bitnami's, or before TLS", 'http://my-etcd-#.my-etcd-headless.db.svc.cluster.local:2380'],
  ['another Service', 'http://my-etcd-#.peers.db.svc:2380'],
  ['another cluster domain', 'http://my-etcd-#.my-etcd-headless.db.svc.k8s.example.com:12380'],
  ['a short name', 'http://my-etcd-#.my-etcd-headless:2380'],
])('data with these URLs belongs here: %s', (_, url) => {
  expect(originAt('my-etcd-#', url)).toBeUndefined();
});

test.each([
  ['my-etcd-#', 'https://my-etcd-#.my-etcd-headless.prod.svc.cluster.local:2380', 'prod/my-etcd'],
  ['my-etcd-#', 'https://my-etcd-#.my-etcd-headless.prod.svc:2380', 'prod/my-etcd'],
  ['etcd-#', 'http://etcd-#.etcd-headless.db.svc.cluster.local:2380', 'db/etcd'],
  ['my-etcd-1-#', 'http://my-etcd-1-#.headless.db.svc.cluster.local:2380', 'db/my-etcd-1'],
])('data of %s at %s is a copy', (name, url, origin) => {
  for (const count of [1, 3]) expect(originAt(name, url, count)).toBe(`StatefulSet ${origin}`);
});

test('data from outside Kubernetes is a copy when it has peers to contact', () => {
  expect(originAt('m#', 'http://10.0.0.1#:2380')).toBe('the cluster at http://10.0.0.10:2380');
  expect(originAt('default', 'http://localhost:2380', 1)).toBeUndefined();
});

test('a member that has just joined is recognized by its peers, or by the mark on its volume', () => {
  const members = membersAt('my-etcd-#', 'http://my-etcd-#.headless.prod.svc:2380');
  const origin = 'StatefulSet prod/my-etcd';
  expect(originOf(here, { memberId: 9n, members, owner: undefined })).toBe(origin);
  expect(originOf(here, { memberId: 9n, members: [], owner: 'prod/my-etcd' })).toBe(origin);
  expect(originOf(here, { memberId: 9n, members: [], owner: 'db/my-etcd' })).toBeUndefined();
});

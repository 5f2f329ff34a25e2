import { expect, test } from 'vitest';
import { migrationSummary } from './state.ts';

test.each([
  [['http://a:2380', 'http://b:2380'], /reversible\. .*, if etcd runs without peer TLS/],
  [['https://a:2380', 'https://b:2380'], /reversible\. .*, if etcd runs with peer TLS/],
  [['https://a:2380', 'http://b:2380'], /reversible\. .* only some of them use TLS$/],
  [[], /reversible\. .* finalize`$/],
])('a rollback with the peer URLs %j names its condition', (peerUrls, expected) => {
  const member = { id: 1n, name: 'a', version: '3.7.0', keepsClusterVersion: true, peerUrls };
  const versions = { clusterVersion: '3.6.0', finalVersion: '3.7.0', downgradeVersion: '' };
  expect(migrationSummary({ ...versions, members: [member] })).toMatch(expected);
});

import { expect, test } from 'vitest';
import { buildConfig } from './build-config.ts';

const HOW = ['discovery-token', 'orders'] as const;
const WHERE = ['discovery-endpoints', 'http://a:2379,http://b:2379'] as const;

test('the discovery token is also the cluster token', () => {
  const { discovery, initialClusterToken } = buildConfig(new Map([HOW, WHERE]));
  expect(initialClusterToken).toBe('orders');
  expect(discovery).toMatchObject({ endpoints: ['http://a:2379', 'http://b:2379'], isPlain: true });
});

test.each([
  [['discovery-cacert', 'ca'], { isPlain: false, caFile: 'ca' }],
  [['discovery-insecure-transport', 'false'], { isPlain: false }],
  [['discovery-user', 'root:pass:word'], { user: 'root', password: 'pass:word' }],
  [['discovery-user', 'root'], { user: 'root', password: '' }],
] as const)('%j', (flag, expected) => {
  expect(buildConfig(new Map([HOW, WHERE, flag])).discovery).toMatchObject(expected);
});

test('incomplete settings or a second discovery method are rejected', () => {
  const both = 'needs --discovery-token as well as --discovery-endpoints';
  expect(() => buildConfig(new Map([HOW]))).toThrow(both);
  expect(() => buildConfig(new Map([WHERE]))).toThrow(both);
  const more = ['initial-cluster', 'default=http://localhost:2380'] as const;
  expect(() => buildConfig(new Map([HOW, WHERE, more]))).toThrow('keep only one of them');
});

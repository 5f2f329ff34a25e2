import { expect, test } from 'vitest';
import { textFromUtf8 } from '../../foundation/base/index.ts';
import { v2StoreOf } from './v2-store.ts';

test('members are stored where etcd 3.6 expects them', () => {
  const member = {
    id: 0xa1n,
    name: 'm1',
    peerUrls: ['http://a:2380'],
    clientUrls: ['http://a:2379'],
    isLearner: true,
  };
  const text = textFromUtf8(v2StoreOf([member], [0xb2n], '3.7.0')) ?? '';
  const files: Record<string, string> = {};
  const walk = (node: { Path: string; Value: string; Children: object | null }): void => {
    if (node.Children === null) files[node.Path] = node.Value;
    else Object.values(node.Children).forEach(walk);
  };
  const { Root } = JSON.parse(text) as { Root: Parameters<typeof walk>[0] };
  walk(Root);
  expect(files).toEqual({
    '/0/members/a1/raftAttributes': '{"peerURLs":["http://a:2380"],"isLearner":true}',
    '/0/members/a1/attributes': '{"name":"m1","clientURLs":["http://a:2379"]}',
    '/0/removed_members/b2': 'removed',
    '/0/version': '3.7.0',
  });
});

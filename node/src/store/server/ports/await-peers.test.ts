import { expect, test } from 'vitest';
import { peerWaitMs } from './await-peers.ts';

test.each([
  ['http://localhost:2380', 0],
  ['http://127.0.0.1:2380', 150],
  ['https://[::1]:2380', 150],
  ['unix://peer:2380', 150],
  ['http://0.0.0.0:2380', 1_200],
  ['http://127.example.com:2380', 1_200],
  ['http://localhost:2380,https://10.0.0.1:2380', 1_200],
])('the only voter at %s waits %i ms for peers', (urls, waitMs) => {
  expect(peerWaitMs({ listenPeerUrls: urls.split(',') })).toBe(waitMs);
});

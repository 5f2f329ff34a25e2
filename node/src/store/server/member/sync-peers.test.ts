import { expect, test } from 'vitest';
import type { ClusterMember } from '../../apply/index.ts';
import { syncPeers } from './sync-peers.ts';

const member = (id: bigint, url: string): ClusterMember => ({
  id,
  peerUrls: [url],
  name: '',
  clientUrls: [],
  isLearner: false,
});

test('peers are added, updated and removed only where the membership changed', () => {
  const happened: string[] = [];
  const transport = {
    addPeer: (id: bigint, urls: readonly string[]) => void happened.push(`add ${id} ${urls}`),
    updatePeer: (id: bigint, urls: readonly string[]) => void happened.push(`move ${id} ${urls}`),
    removePeer: (id: bigint) => void happened.push(`remove ${id}`),
  };
  const before = [member(1n, 'a'), member(2n, 'b'), member(3n, 'c'), member(4n, 'd')];
  const now = [member(1n, 'other'), member(2n, 'b'), member(3n, 'new'), member(5n, 'e')];
  syncPeers(transport, 1n, before, now);
  expect(happened).toEqual(['move 3 new', 'add 5 e', 'remove 4']);
});

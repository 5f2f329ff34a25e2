import { expect, test } from 'vitest';
import { gatherLeftovers } from './leftover-claims.ts';

const stdout = 'data-db-0 data-db-1 data-db-2 data-db-9 data-db-2-1 data-other-3 db-backup';
const kubectl = { command: 'kubectl -n shop', try: async () => ({ code: 0, stdout, stderr: '' }) };
const leader = { state: 'ready', role: 'leader' } as const;

test("lists the claims above the last member, but not the temporary member's", async () => {
  expect(await gatherLeftovers(kubectl, 'db', 1, [leader])).toEqual({
    claims: ['data-db-1', 'data-db-2'],
    command: 'kubectl -n shop delete pvc data-db-1 data-db-2',
  });
});

test.each([
  ['is stopped', 0, []],
  ['has no quorum', 1, [{ state: 'ready', role: 'no leader' }]],
  ['still has a surplus pod', 1, [leader, { state: 'terminating', role: undefined }]],
  ['uses them all', 3, [leader, leader, leader]],
] as const)('lists none while the cluster %s', async (_, replicas, members) => {
  expect(await gatherLeftovers(kubectl, 'db', replicas, members)).toBeUndefined();
});

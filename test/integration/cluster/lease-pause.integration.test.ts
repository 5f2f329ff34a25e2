// A frozen container or a VM migration must not end the sessions of clients.
import { expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster } from '../../support/cluster.ts';
import { eventually, sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';

const TTL_SECONDS = 6;

test.concurrent.for([1, 3])(
  'a lease outlives SIGSTOP of all %i members, and expires once nobody renews it',
  async (members, { onTestFinished }) => {
    const cluster = await startCluster({ members });
    const client = new Client({ endpoints: cluster.endpoints });
    onTestFinished(() => {
      client.close();
      return cluster.stop();
    });
    const { id } = await client.leases.grant(TTL_SECONDS);
    await client.put('session', 'alive', { lease: id });
    for (const member of cluster.members) member.pause();
    await sleep((TTL_SECONDS + 1) * 1000);
    for (const member of cluster.members) member.resume();
    expect(await client.leases.keepAliveOnce(id)).toBe(TTL_SECONDS);
    await eventually(
      'the lease to expire',
      async () => (await client.get('session')) === undefined,
    );
  },
);

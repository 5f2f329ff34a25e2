// Data from before authentication was enabled comes back.
import { expect, test, vi } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { testClient } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { GRANT_LEASE, attempt, logIn, read } from './attempt.ts';
import { Installation } from './installation.ts';

vi.setConfig({ testTimeout: 600_000 });

const SHOP = testClient({ name: 'shop', permissions: [{ prefix: '/a/', access: 'readwrite' }] });

/** Declares a client after a backup and a volume snapshot. */
async function declareLater(cluster: Installation, mode: 'mutual' | 'server') {
  await cluster.deploy({ mode }, []);
  await cluster.runTlsJob();
  const backup = await cluster.backUp();
  const revertVolume = await cluster.copyVolume();
  await cluster.deploy({}, [SHOP]);
  await cluster.reconcile();
  return { backup, revertVolume, held: cluster.credentialsOf('shop') };
}

test.concurrent.each([
  { mode: 'mutual', isRemoved: true },
  { mode: 'server', isRemoved: true },
  { mode: 'server', isRemoved: false },
] as const)(
  'a volume snapshot opens nothing, before or after the next check: $mode TLS, client removed: $isRemoved',
  async ({ mode, isRemoved }) => {
    await using cluster = await Installation.start();
    const { revertVolume, held } = await declareLater(cluster, mode);
    await cluster.deploy({}, isRemoved ? [] : [SHOP]);
    await cluster.reconcile();
    await revertVolume();
    const url = `https://${cluster.address}`;
    const guess = logIn({ username: 'root', password: 'guess' });
    const calls = [read('/b/'), GRANT_LEASE, guess, logIn(held)];
    expect(await attempt(url, held, calls)).toEqual(['denied', 'denied', 'denied', 'denied']);
    expect(await cluster.reconcile()).toEqual([]);
    const own = isRemoved ? 'denied' : 'allowed';
    expect(await attempt(url, held, calls)).toEqual(['denied', 'denied', 'denied', own]);
  },
);

test.concurrent('authentication that the operator has disabled stays so in a restore', async () => {
  await using cluster = await Installation.start();
  const { backup } = await declareLater(cluster, 'server');
  await cluster.deploy({}, []);
  await cluster.reconcile();
  const url = `https://${cluster.address}`;
  const { username: user = '', password = '' } = cluster.secret('login');
  const tls = { ca: Buffer.from(cluster.secret('client-tls')['ca.crt'] ?? '') };
  using root = new Client({ endpoints: [url], tls, user, password });
  await root.auth.disable();
  await cluster.restore(backup);
  expect(await attempt(url, {}, [GRANT_LEASE])).toEqual(['allowed']);
  await cluster.reconcile();
  expect(await attempt(url, {}, [GRANT_LEASE])).toEqual(['allowed']);
});

// A cluster with declared clients admits only its own tools until it has their users.
import { expect, test } from 'vitest';
import { testClient } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { GRANT_LEASE, attempt, logIn, read } from './attempt.ts';
import { Installation } from './installation.ts';

const SHOP = testClient({ name: 'shop', permissions: [{ prefix: '/a/', access: 'readwrite' }] });
const CALLS = [read('/a/'), GRANT_LEASE, logIn({ username: 'root', password: 'guess' })];
const DENIED = CALLS.map(() => 'denied');

test.concurrent.for(['plain', 'server', 'mutual'] as const)(
  'a new cluster opens nothing, nor does one that has lost its data: TLS mode %s',
  async (mode, { expect }) => {
    await using cluster = await Installation.install({ mode }, [SHOP]);
    const url = `${mode === 'plain' ? 'http' : 'https'}://${cluster.address}`;
    const held = mode === 'mutual' ? await cluster.strangerCredentials() : {};
    for (const isLost of [false, true]) {
      if (isLost) await cluster.loseVolume();
      expect(await attempt(url, held, CALLS)).toEqual(DENIED);
      expect(await cluster.reconcile()).toEqual([]);
      expect(await attempt(url, held, CALLS)).toEqual(DENIED);
      const shop = cluster.credentialsOf('shop');
      expect(await attempt(url, shop, [logIn(shop)])).toEqual(['allowed']);
    }
  },
);

test('a cluster that gets its first client while it is stopped starts closed', async () => {
  await using cluster = await Installation.install({ mode: 'plain' }, []);
  const url = `http://${cluster.address}`;
  expect(await attempt(url, {}, [GRANT_LEASE])).toEqual(['allowed']);
  await cluster.declareWhileStopped([SHOP]);
  expect(await attempt(url, {}, CALLS)).toEqual(DENIED);
  expect(await cluster.reconcile()).toEqual([]);
});

// Declared clients and CA rotations of two local clusters, through moves in both directions.
import { copyFileSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Client, type ClientOptions } from '../../../node/src/foundation/client/index.ts';
import { createSites, move, startSites, type Site } from '../../support/sites.ts';

const TIMEOUT_MS = 400_000;
const declared = (name: string, credentialGeneration = 1) => ({
  [name]: { credentialGeneration, permissions: [{ prefix: `${name}/`, access: 'readwrite' }] },
});
const settings = { clients: { ...declared('shop'), ...declared('web') } };

/** What an application has that never reads its files again. */
function loaded(site: Site, client: string) {
  const read = (name: string) => readFileSync(site.path(`clients/${client}/${name}`));
  const tls = { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') };
  const login = { user: String(read('username')), password: String(read('password')) };
  return { client, byCertificate: { tls }, byPassword: { tls, ...login } };
}

async function writes(site: Site, key: string, options: Partial<ClientOptions>): Promise<boolean> {
  using client = new Client({ ...options, endpoints: site.endpoints, timeoutMs: 5000 });
  return await client.put(key, '').then(
    () => true,
    () => false,
  );
}

/** With the certificate, and with the password. */
const access = (site: Site, { client, byCertificate, byPassword }: ReturnType<typeof loaded>) =>
  Promise.all([byCertificate, byPassword].map((one) => writes(site, `${client}/key`, one)));

test(
  'credentials work at both sites through rotations, and revoked ones at neither',
  async () => {
    await using sites = await createSites({ members: 1, mode: 'mutual', settings });
    const { east, west } = sites;
    await startSites(sites);
    const [shop, firstWeb] = [loaded(east, 'shop'), loaded(east, 'web')];
    // Only the primary learns of this revocation from its configuration.
    await east.edit({ clients: { ...declared('shop'), ...declared('web', 2) } });
    const secondWeb = loaded(east, 'web');
    await west.edit({ tls: { caGeneration: 2 } });

    await west.edit({ standby: { from: east.asSource, promote: 'detached' } });
    await expect.poll(() => access(west, shop)).toEqual([true, true]);
    expect(await access(west, firstWeb)).toEqual([false, false]);
    await west.edit({ standby: { from: east.asSource } });

    await move(east, west);
    await Promise.all([east.settle(), west.settle()]);
    expect(await access(west, shop)).toEqual([true, true]);
    expect(await access(west, secondWeb)).toEqual([true, true]);
    expect(await access(west, firstWeb)).toEqual([false, false]);

    await west.edit({ clients: declared('shop') });
    await east.edit({ standby: { from: west.asSource } });
    await east.catchUpWith(west);
    const ofWest = loaded(west, 'shop');
    await east.edit({ tls: { caGeneration: 2 } });
    const reissued = loaded(east, 'shop');
    await expect.poll(() => access(west, reissued)).toEqual([true, true]);
    await expect.poll(() => access(west, shop)).toEqual([false, false]);

    await move(west, east);
    await east.settle();
    expect(await access(east, ofWest)).toEqual([true, true]);
    expect(await access(east, reissued)).toEqual([true, true]);
    // The configuration here still declares the client that the other site has removed.
    const { tls } = reissued.byCertificate;
    for (const { byPassword } of [firstWeb, secondWeb])
      expect(await writes(east, 'web/key', { ...byPassword, tls })).toBe(false);
    await expect.poll(() => loaded(east, 'web').byPassword.user).toBe('web.3');
    expect(await access(east, loaded(east, 'web'))).toEqual([true, true]);
  },
  TIMEOUT_MS,
);

test(
  'a standby with another seed and fewer clients reports that, and locks nobody out',
  async () => {
    await using sites = await createSites({ members: 1, mode: 'mutual', settings });
    const { east, west } = sites;
    west.write({ clients: declared('shop') });
    await startSites(sites, { sharesSeed: false });
    const [shop, web] = [loaded(east, 'shop'), loaded(east, 'web')];

    await move(east, west);
    await west.settle(/declared the user web[^]*shop keeps its password/);
    expect([await access(west, shop), await access(west, web)].flat()).not.toContain(false);

    copyFileSync(east.path('clients.seed'), west.path('clients.seed'));
    await west.edit(settings);
    expect(loaded(west, 'shop').byPassword.password).toBe(shop.byPassword.password);
    expect(await access(west, web)).toEqual([true, true]);

    await west.edit({ clients: declared('shop') });
    expect(await access(west, web)).toEqual([false, false]);
  },
  TIMEOUT_MS,
);

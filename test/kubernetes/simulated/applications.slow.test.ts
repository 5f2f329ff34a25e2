// What each kind of application needs from a rotation, and from a company's PKI.
import { describe, expect, test } from 'vitest';
import type { KitTls } from '../../../node/src/operations/cluster-config/index.ts';
import { CONFIG_MAPS, SECRETS } from '../../../node/src/operations/kubernetes/index.ts';
import { hasValidChain } from '../../../node/src/foundation/platform/x509/chain.ts';
import { Applications, KINDS } from './applications.ts';
import { ISSUER_SETTINGS } from '../../../node/src/operations/rotation/testing/issuers.ts';
import { testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { DAY_MS } from '../../../node/src/operations/rotation/testing/planner.ts';
import { handshake } from '../../../node/src/operations/rotation/testing/trust.ts';

const HOUR_MS = 3_600_000;
const NAMED = ['client "root" at nothing still uses a certificate of the old CA'];

function install(tls: Partial<KitTls> = {}) {
  const site = new Applications(testKit(tls, 1));
  site.outside.intermediateDays = 90;
  return site.install();
}

async function after(site: Applications, milliseconds: number) {
  site.nowMs += milliseconds;
  return site.settle();
}

const subjects = (site: Applications, role: string) =>
  site
    .file(role, 'ca.crt')
    .map(({ subject }) => subject)
    .sort();

describe('links', () => {
  test.each(['self', 'cert-manager'] as const)(
    'OpenSSL follows them only to a server: %s',
    async (issuer) => {
      const site = new Applications(testKit(ISSUER_SETTINGS[issuer], 1));
      site.nowMs = Date.now();
      await site.install();
      const side = (role: string) => {
        const entry = (key: string) => site.entry(`binnacle-${role}-tls`, key);
        return {
          pair: { certificate: entry('tls.crt'), key: entry('tls.key') },
          bundle: entry('ca.crt'),
        };
      };
      const firstServer = side('server');
      const earlier = [side('client')];
      await site.configure({ caGeneration: 2 });
      earlier.push(side('client'));
      await site.configure({ caGeneration: 3 });
      await site.configure({ certificateGeneration: 2 });
      const server = side('server');
      const client = side('client');
      for (const { bundle } of [...earlier, client])
        expect(await handshake(server, { ...client, bundle }, 'localhost')).toBeUndefined();
      for (const old of earlier) expect(await handshake(server, old, 'localhost')).toBeDefined();
      const { bundle } = firstServer;
      expect(await handshake(firstServer, { ...server, bundle }, 'localhost')).toBeDefined();
    },
  );

  test('there are at most four, they survive a lost Secret, and they leave before they expire', async () => {
    const site = await install({ caLifetimeDays: 30 });
    const links = () => site.file('server', 'tls.crt').length - 1;
    await site.configure({ caGeneration: 2, caLifetimeDays: 3650 });
    site.api.remove(SECRETS, 'binnacle-ca-copy');
    await after(site, 29 * DAY_MS);
    expect(links()).toBe(1);
    await after(site, DAY_MS - HOUR_MS / 2);
    expect(links()).toBe(0);
    for (const caGeneration of [3, 4, 5, 6, 7]) await site.configure({ caGeneration });
    site.api.remove(SECRETS, 'binnacle-server-tls');
    await site.settle();
    expect(links()).toBe(4);
  });

  test("the built-in CA signs a company's CA, and its key is then deleted", async () => {
    const site = await install();
    await site.configure(ISSUER_SETTINGS['own Issuer']);
    expect([...site.lockedOut]).toEqual(['nothing']);
    expect(site.entry('binnacle-ca-copy', 'tls.key')).toBe('');
  });
});

describe('a client that reads nothing again', () => {
  test('is named when it is cut off, after one grace period', async () => {
    const site = await install();
    const beganMs = site.nowMs;
    const { notices } = await site.configure({ caGeneration: 2 });
    expect(site.nowMs - beganMs).toBeLessThan(150_000);
    expect(notices).toEqual([expect.stringContaining('disconnected "root" at nothing;')]);
    expect([...site.lockedOut]).toEqual(['nothing']);
  });

  test('is waited for until every member has seen it stay away', async () => {
    const site = await install({ oldCaIdleMinutes: 60 });
    await site.configure({ caGeneration: 2 });
    expect(await after(site, DAY_MS)).toMatchObject({ reason: 'Deferred', outdatedClients: NAMED });
    site.restart('nothing');
    expect((await after(site, HOUR_MS / 2)).reason).toBe('Deferred');
    site.isMemberUp = false;
    expect((await after(site, HOUR_MS)).reason).toBe('Deferred');
    site.isMemberUp = true;
    expect((await site.settle()).reason).toBe('UpToDate');
    expect([...site.lockedOut]).toEqual([]);
  });

  test('is cut off when the wait is turned off', async () => {
    const site = await install({ oldCaIdleMinutes: 60 });
    await site.configure({ caGeneration: 2 });
    expect((await site.configure({ oldCaIdleMinutes: 0 })).reason).toBe('UpToDate');
    expect(site.events).toContain('ClientsDisconnected');
  });

  test('does not hold up a change of the TLS mode', async () => {
    const site = await install({ oldCaIdleMinutes: 60 });
    await site.configure({ caGeneration: 2 });
    expect((await site.configure({ mode: 'server' })).message).toMatch(/^server TLS, valid/);
  });

  test.each(['expiry', 'generation'])(
    'is waited for by an automatic rotation, until the %s',
    async (end) => {
      const site = await install({ caLifetimeDays: 90 });
      expect(await after(site, 61 * DAY_MS)).toMatchObject({ outdatedClients: NAMED });
      expect((await after(site, 28 * DAY_MS)).reason).toBe('Deferred');
      await (end === 'expiry' ? after(site, 2 * DAY_MS) : site.configure({ caGeneration: 2 }));
      expect(subjects(site, 'server')).toHaveLength(1);
    },
  );

  test('that connects only daily is waited for by an automatic rotation', async () => {
    const site = await install({ caLifetimeDays: 90, oldCaIdleMinutes: 60 });
    await after(site, 61 * DAY_MS);
    site.restart('nothing');
    expect((await after(site, 24 * HOUR_MS)).reason).toBe('Deferred');
    expect((await after(site, 2 * HOUR_MS)).reason).toBe('UpToDate');
  });

  test('is named after it has missed a renewal', async () => {
    const site = await install();
    expect((await after(site, 300 * DAY_MS)).outdatedClients).toBeUndefined();
    expect((await after(site, 40 * DAY_MS)).outdatedClients).toEqual([
      expect.stringContaining('"root" at nothing uses a certificate that is valid only until'),
    ]);
  });
});

describe("a company's PKI", () => {
  const company = ISSUER_SETTINGS['own Issuer'];

  test('an intermediate that is not renewed is reported', async () => {
    const { reason, message } = await after(await install(company), 80 * DAY_MS);
    expect([reason, message]).toEqual(['Degraded', expect.stringContaining('CN=Issuing CA')]);
  });

  test('the trust bundle does not add the root above a dedicated CA for peers', async () => {
    const site = await install(ISSUER_SETTINGS.provided);
    const root = site.entry('company', 'ca.crt');
    const ca = site.entry('company', 'tls.crt');
    site.api.put(CONFIG_MAPS, { metadata: { name: 'cas' }, data: { pem: root } });
    site.change('my-peer', { 'ca.crt': ca });
    await site.configure({ trustBundle: { kind: 'ConfigMap', name: 'cas', key: 'pem' } });
    expect(subjects(site, 'peer')).toEqual(['CN=Issuing CA']);
  });

  const pinned = { ...company, pinIssuer: true };
  test.each([
    ['an upgrade', company, pinned],
    ['a change to the issuer', ISSUER_SETTINGS.self, pinned],
    ['a change from the issuer', pinned, { ...ISSUER_SETTINGS.self, pinIssuer: false }],
  ])('%s also changes the default of pinning, and locks nobody out', async (_, from, to) => {
    const site = await install({ ...from, oldCaIdleMinutes: 60, rotateInBackground: true });
    const restartAll = () => KINDS.forEach((kind) => site.restart(kind));
    await site.configure(to, from === company ? undefined : restartAll);
    restartAll();
    const { reason, message } = await after(site, 2 * HOUR_MS);
    expect(reason, message).toBe('UpToDate');
    for (const role of ['server', 'peer']) expect(subjects(site, role)).not.toContain('CN=Company');
    expect([...site.lockedOut]).toEqual([]);
  });

  test('pinning excludes the root from members only, and can be turned on and off', async () => {
    const site = await install(company);
    for (const pinIssuer of [true, false, true]) {
      expect((await site.configure({ pinIssuer })).reason).toBe('UpToDate');
      for (const role of ['server', 'peer'])
        expect(subjects(site, role).includes('CN=Company')).toBe(!pinIssuer);
      expect(subjects(site, 'client')).toContain('CN=Company');
    }
    expect([...site.lockedOut]).toEqual([]);
  });
});

test.each([
  ['self', 400],
  ['self', 4000],
  ['cert-manager', 400],
  ['own Issuer', 100],
] as const)('%s repairs what has expired in %d days of shutdown', async (issuer, days) => {
  const site = await install(ISSUER_SETTINGS[issuer]);
  site.nowMs += days * DAY_MS;
  await site.outside.renew();
  expect((await site.settle()).reason).toBe('UpToDate');
  const chain = site.file('peer', 'tls.crt');
  const cas = site.file('peer', 'ca.crt');
  expect(hasValidChain(chain, cas, 'client', site.nowMs)).toBe(true);
});

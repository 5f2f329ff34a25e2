// Edge cases of cert-manager, provided Secrets and trust bundles.
import { beforeEach, describe, expect, it } from 'vitest';
import type { KitFile } from '../../cluster-config/index.ts';
import { CONFIG_MAPS, SECRETS } from '../../kubernetes/index.ts';
import {
  createAuthority,
  issueLeaf,
  readAuthority,
  renewAuthority,
  type Pair,
  type WantedLeaf,
} from '../../../foundation/pki/index.ts';
import { readableCertificates } from '../certificates.ts';
import { ROLES, wantedLeaves, type Role } from '../names.ts';
import { REINSTATE } from '../secrets/observe.ts';
import { ISSUER_SETTINGS, putLeaf } from '../testing/issuers.ts';
import { testKit } from '../../cluster-config/testing/kit.ts';
import { DAY_MS, Planner, kinds } from '../testing/planner.ts';

const PROVIDED = testKit(ISSUER_SETTINGS.provided);
const CERT_MANAGER = testKit(ISSUER_SETTINGS['cert-manager']);

let planner: Planner;

beforeEach(() => {
  planner = new Planner();
});

const newCa = (name: string) =>
  createAuthority(`CN=${name}`, { lifetimeDays: 900, now: planner.now });

async function renewed(ca: Pair): Promise<Pair> {
  const terms = { lifetimeDays: 2000, now: planner.now };
  return { ...ca, certificate: await renewAuthority(await readAuthority(ca), terms) };
}

async function provide(ca: Pair, roles: readonly Role[] = ROLES, change: Partial<WantedLeaf> = {}) {
  for (const role of roles) {
    const wanted = { ...wantedLeaves(PROVIDED)[role], ...change };
    const pair = await issueLeaf(await readAuthority(ca), wanted, planner.now);
    putLeaf(planner.api, `my-${role}`, pair, ca.certificate);
  }
}

async function install(kit: KitFile): Promise<void> {
  planner.certManager.deploy(kit);
  await planner.untilDone(kit);
  planner.bootstrap();
}

/** The common names in each mounted ca.crt: server, peer, client. */
const trusted = (): string[] =>
  ROLES.map((role) =>
    readableCertificates(planner.entry(`binnacle-${role}-tls`, 'ca.crt'))
      .map(({ subject }) => subject.slice(3))
      .sort()
      .join(),
  );

describe('provided Secrets', () => {
  it('are copied, and never written', async () => {
    await provide(await newCa('A'));
    const before = planner.api.peek(SECRETS, 'my-peer');
    expect(kinds(await planner.untilDone(PROVIDED))).toEqual([
      ...ROLES.map((role) => `write-leaf ${role}`),
      'set-policy',
    ]);
    expect(planner.entry('binnacle-peer-tls', 'tls.key')).toBe(planner.entry('my-peer', 'tls.key'));
    expect(planner.api.peek(SECRETS, 'my-peer')).toBe(before);
  });

  it.each<[string, Role, Partial<WantedLeaf>]>([
    ['binnacle-2.binnacle-headless.c.svc', 'server', { subjectNames: ['localhost'] }],
    ['its CN must be binnacle-peer', 'peer', { commonName: 'etcd' }],
    ['lacks the extended key usage for client', 'client', { usages: ['server'] }],
  ])('are rejected with "%s"', async (words, role, wrong) => {
    const ca = await newCa('A');
    await provide(ca);
    await provide(ca, [role], wrong);
    const text = await planner.next(PROVIDED);
    expect(text).toContain(`fail: tls.issuer is provided, but Secret my-${role}`);
    expect(text).toContain(words);
  });

  it('are rejected if entries are missing or do not match, and the mounted ones stay', async () => {
    const ca = await newCa('A');
    await provide(ca);
    await install(PROVIDED);
    planner.change('my-peer', { 'tls.key': '' });
    expect(await planner.next(PROVIDED)).toContain('Secret my-peer has no tls.key');
    planner.change('my-peer', { 'tls.key': 'nonsense' });
    planner.change('my-server', { 'ca.crt': (await newCa('B')).certificate });
    planner.api.remove(SECRETS, 'my-client');
    expect(await planner.next(PROVIDED)).toMatch(
      /my-server .* not issued by a CA in its ca.crt.*my-peer has no valid private key.*my-client does not exist/,
    );
    expect(await planner.untilDone(PROVIDED)).toEqual([]);
    await provide(ca);
    planner.nowMs += 400 * DAY_MS;
    expect(await planner.next(PROVIDED)).toContain('expired at');
  });

  it('keep a separate peer CA away from clients, and rotate it alone', async () => {
    await provide(await newCa('A'));
    await provide(await newCa('P'), ['peer']);
    await install(PROVIDED);
    expect(trusted()).toEqual(['A', 'P', 'A']);
    await provide(await newCa('Q'), ['peer']);
    const writes = kinds(await planner.untilDone(PROVIDED)).filter((kind) => kind.includes(' '));
    expect(writes).toEqual(['write-bundle peer', 'write-leaf peer', 'write-bundle peer']);
    expect(trusted()).toEqual(['A', 'Q', 'A']);
  });

  it('can be replaced one at a time', async () => {
    await provide(await newCa('A'));
    await install(PROVIDED);
    const next = await newCa('B');
    for (const [role, expected] of [
      ['server', ['A,B', 'A', 'A,B']],
      ['client', ['B', 'A', 'B']],
      ['peer', ['B', 'B', 'B']],
    ] as const) {
      await provide(next, [role]);
      await planner.untilDone(PROVIDED);
      expect([await planner.next(PROVIDED), trusted()]).toEqual(['done', expected]);
    }
  });

  it('can have copies of one CA, of which the newest is passed on without a rotation', async () => {
    const ca = await newCa('A');
    await provide(ca);
    await install(PROVIDED);
    const copy = await renewed(ca);
    await provide(copy, ['server']);
    expect(kinds(await planner.untilDone(PROVIDED))).not.toContain('begin-rotation');
    for (const role of ROLES)
      expect(planner.entry(`binnacle-${role}-tls`, 'ca.crt').trim()).toBe(copy.certificate.trim());
  });

  it('cannot bring back a retired CA, even as another copy, until it is reinstated', async () => {
    const ca = await newCa('A');
    await provide(ca);
    await install(PROVIDED);
    await provide(await newCa('B'));
    await planner.untilDone(PROVIDED);
    planner.change('my-server', {
      'ca.crt': planner.entry('my-server', 'ca.crt') + ca.certificate,
    });
    expect(await planner.untilDone(PROVIDED)).toEqual([]);
    await provide(await renewed(ca));
    const id = /^fail: .*was retired.*reinstate-ca=(\w+)/.exec(await planner.next(PROVIDED))?.[1];
    const map = planner.api.peek(CONFIG_MAPS, 'binnacle-tls')!;
    const metadata = { ...map.metadata, annotations: { [REINSTATE]: id! } };
    planner.api.put(CONFIG_MAPS, { ...map, metadata });
    await planner.untilDone(PROVIDED);
    expect(trusted()).toEqual(['A', 'A', 'A']);
    expect(planner.api.peek(CONFIG_MAPS, 'binnacle-tls')?.metadata.annotations).not.toHaveProperty([
      REINSTATE,
    ]);
  });
});

describe('a trust bundle', () => {
  const trustBundle = { kind: 'ConfigMap', name: 'cas', key: 'all.pem' } as const;
  const publish = (...cas: Pair[]) => {
    const data = { 'all.pem': cas.map(({ certificate }) => certificate).join('') };
    planner.api.put(CONFIG_MAPS, { metadata: { name: 'cas' }, data });
  };

  it('must exist, supplies a missing ca.crt, and is not trusted by peers', async () => {
    const kit = testKit({ ...ISSUER_SETTINGS.provided, trustBundle });
    const ca = await newCa('A');
    const other = await newCa('X');
    await provide(ca);
    for (const role of ROLES) planner.change(`my-${role}`, { 'ca.crt': '' });
    expect(await planner.next(kit)).toMatch(/^fail: tls.trustBundle: ConfigMap cas does not exist/);
    publish(ca, other);
    await install(kit);
    expect(trusted()).toEqual(['A,X', 'A', 'A,X']);
    publish(ca);
    await planner.untilDone(kit);
    expect(trusted()).toEqual(['A', 'A', 'A']);
  });
});

describe('cert-manager', () => {
  it('is waited for', async () => {
    expect(await planner.next(CERT_MANAGER)).toMatch(
      /^wait: Secret binnacle-ca.*describe certificates/,
    );
  });

  it('is waited for until it has issued with the configured issuer', async () => {
    await install(CERT_MANAGER);
    expect(await planner.next(testKit(ISSUER_SETTINGS['own Issuer']))).toContain(
      'was issued by Issuer/binnacle-ca, not yet by Issuer/company',
    );
  });

  it('rotates once for each generation', async () => {
    const steps = async (tls: object) =>
      kinds(await planner.untilDone({ ...CERT_MANAGER, tls: { ...CERT_MANAGER.tls, ...tls } }));
    await install({ ...CERT_MANAGER, tls: { ...CERT_MANAGER.tls, caGeneration: 2 } });
    expect(await steps({ caGeneration: 2 })).toEqual([]);
    expect(await steps({ caGeneration: 3 })).toContain('end-rotation');
    expect(await steps({ certificateGeneration: 2 })).toHaveLength(2 * ROLES.length);
    expect(await steps({})).toEqual([]);
    expect(await steps({ caGeneration: 3, certificateGeneration: 2 })).toEqual([]);
  });

  it.each(['in use', 'retired'])(
    'does not reuse the key of a built-in CA that is %s',
    async (state) => {
      await install(testKit());
      const key = planner.entry('binnacle-ca', 'tls.key');
      expect(await planner.next(CERT_MANAGER)).toMatch(/^wait: .* still has the built-in CA/);
      await provide(await newCa('A'));
      if (state === 'retired') await install(PROVIDED);
      await install(CERT_MANAGER);
      expect(trusted()).toEqual(['binnacle CA', 'binnacle CA', 'binnacle CA']);
      expect(planner.entry('binnacle-ca', 'tls.key')).not.toBe(key);
    },
  );

  it('can still own the CA Secret during a change to the built-in CA, as it does with Pulumi', async () => {
    await install(CERT_MANAGER);
    const key = planner.entry('binnacle-ca', 'tls.key');
    const issue = planner.certManager.issue.bind(planner.certManager);
    planner.certManager.issue = () => Promise.resolve();
    await planner.untilDone(testKit());
    await issue(planner.now);
    await planner.untilDone(testKit());
    expect([await planner.next(testKit()), trusted()[0]]).toEqual(['done', 'binnacle CA']);
    expect(planner.entry('binnacle-server-tls', 'tls.crt')).not.toBe('');
    expect(planner.entry('binnacle-ca', 'tls.key')).not.toBe(key);
  });

  it('gives up the Secrets that it wrote for release 0.4, which get the labels', async () => {
    planner.certManager.deploy(CERT_MANAGER);
    await planner.certManager.issue(planner.now);
    const ownerReferences = [{ apiVersion: 'cert-manager.io/v1', kind: 'Certificate' }];
    for (const role of ROLES) {
      const { metadata, ...rest } = planner.api.peek(SECRETS, `binnacle-${role}-issued`)!;
      const old = { ...metadata, name: `binnacle-${role}-tls`, labels: {}, ownerReferences };
      planner.api.put(SECRETS, { ...rest, metadata: old });
    }
    await planner.untilDone(CERT_MANAGER);
    const { metadata } = planner.api.peek(SECRETS, 'binnacle-client-tls')!;
    expect(metadata.labels).toMatchObject({ 'app.kubernetes.io/instance': 'binnacle' });
    expect(JSON.stringify(metadata)).not.toContain('cert-manager');
  });
});

it('keeps a CA retired when both ConfigMaps are replaced by old copies', async () => {
  await install(testKit());
  const maps = planner.api.all(CONFIG_MAPS);
  const kit = testKit({ caGeneration: 2 });
  await planner.untilDone(kit);
  for (const map of maps) planner.api.put(CONFIG_MAPS, map);
  expect(kinds(await planner.untilDone(kit))).toEqual(['set-policy']);
  expect(planner.api.peek(CONFIG_MAPS, 'binnacle-tls')?.data?.['policy.json']).toContain(
    'retiredCas',
  );
});

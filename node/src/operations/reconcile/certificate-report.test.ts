// Which renewals of provided certificates are deployed, and what the status says about them.
import { beforeEach, expect, test } from 'vitest';
import type { KitFile } from '../cluster-config/index.ts';
import { PODS, STATEFUL_SETS, podHost, podHosts } from '../kubernetes/index.ts';
import {
  createAuthority,
  issueLeaf,
  readAuthority,
  type Pair,
} from '../../foundation/pki/index.ts';
import { withRemarks } from './certificate-report.ts';
import { ROLES, wantedLeaves, type Role } from '../rotation/names.ts';
import { observe } from '../rotation/secrets/observe.ts';
import { upToDate } from './task.ts';
import { ISSUER_SETTINGS, putLeaf } from '../rotation/testing/issuers.ts';
import { testKit } from '../cluster-config/testing/kit.ts';
import { DAY_MS, Planner } from '../rotation/testing/planner.ts';
import { reviewCertificates } from '../rotation/issuers/review.ts';

const KIT = testKit(ISSUER_SETTINGS.provided);
const THREE = podHosts(KIT, 3);
const SERVICES = ['localhost', 'binnacle.c.svc', 'binnacle.c.svc.cluster.local'];
const FOREIGN = ['store.example.com'];
const PARTIAL = podHost(KIT, 0).replace('-0', '*');

let planner: Planner;
let ca: Pair;

const newCa = () => createAuthority('CN=Company', { lifetimeDays: 3650, now: planner.now });

async function provide(role: Role, subjectNames = wantedLeaves(KIT)[role].subjectNames) {
  const wanted = { ...wantedLeaves(KIT)[role], subjectNames };
  const pair = await issueLeaf(await readAuthority(ca), wanted, planner.now);
  putLeaf(planner.api, `my-${role}`, pair, ca.certificate);
  return pair;
}

async function install(kit = KIT): Promise<void> {
  await planner.untilDone(kit);
  planner.bootstrap();
}

const isDeployed = (role: Role): boolean =>
  planner.entry(`binnacle-${role}-tls`, 'tls.crt') === planner.entry(`my-${role}`, 'tls.crt');

/** Reconciles, and returns the condition with its notices. */
async function reconciled(kit: KitFile = KIT): Promise<string> {
  await planner.untilDone(kit);
  const { api, now } = planner;
  const next = await planner.next(kit);
  if (next !== 'done') return next;
  const { observed } = await observe(api, kit, now);
  const { remarks } = await reviewCertificates(api, kit, observed, now);
  const { reason, message, notices = [] } = withRemarks(upToDate('valid'), remarks, true);
  return [`${reason}: ${message}`, ...notices].join('\n');
}

beforeEach(async () => {
  planner = new Planner();
  ca = await newCa();
  for (const role of ROLES) await provide(role);
});

test.each<[Role, string[], string]>([
  ['peer', FOREIGN, THREE.join(', ')],
  ['peer', THREE.slice(0, 2), THREE[2]!],
  ['peer', [PARTIAL], THREE.join(', ')],
  ['server', [...SERVICES, PARTIAL], THREE.join(', ')],
  ['server', [...SERVICES.slice(0, 2), ...THREE], SERVICES[2]!],
])('a %s renewal for %j is rejected, and the others are deployed', async (role, names, missing) => {
  await install();
  for (const each of ROLES) await provide(each, each === role ? names : undefined);
  const status = await reconciled();
  expect(status).toMatch(`Failed: Secret my-${role} has a certificate without the name`);
  expect(status).toMatch(` ${missing}. It was not deployed`);
  expect(ROLES.filter((each) => !isDeployed(each))).toEqual([role]);
  await provide(role);
  expect([await reconciled(), isDeployed(role)]).toEqual(['UpToDate: valid', true]);
});

test('a client renewal with another common name is deployed, and reported', async () => {
  await install();
  const wanted = { ...wantedLeaves(KIT).client, commonName: 'etcd-admin' };
  const pair = await issueLeaf(await readAuthority(ca), wanted, planner.now);
  putLeaf(planner.api, 'my-client', pair, ca.certificate);
  const { observed } = await observe(planner.api, KIT, planner.now);
  expect((await reviewCertificates(planner.api, KIT, observed, planner.now)).remarks).toEqual([
    { level: 'warning', message: expect.stringContaining('"etcd-admin" instead of "root"') },
  ]);
  expect([await reconciled(), isDeployed('client')]).toEqual([
    expect.stringMatching(/^UpToDate: valid\nSecret my-client .* common name "etcd-admin"\. /),
    true,
  ]);
  expect(await reconciled({ ...KIT, tls: { ...KIT.tls, mode: 'server' } })).toBe('UpToDate: valid');
  await provide('client');
  expect(await reconciled()).toBe('UpToDate: valid');
});

test('a rejected certificate keeps its CA while the others change theirs', async () => {
  await install();
  const old = ca.certificate;
  ca = await newCa();
  for (const role of ROLES) await provide(role, role === 'server' ? FOREIGN : undefined);
  expect(await reconciled()).toMatch('Failed: Secret my-server');
  expect(planner.entry('binnacle-client-tls', 'ca.crt')).toContain(old.trim());
  await provide('server');
  expect(await reconciled()).toBe('UpToDate: valid');
  for (const role of ROLES)
    expect(planner.entry(`binnacle-${role}-tls`, 'ca.crt').trim()).toBe(ca.certificate.trim());
});

test('a switch from the built-in CA keeps its peer certificate, and can be reverted', async () => {
  await install(testKit());
  await provide('peer', FOREIGN);
  expect([await reconciled(), isDeployed('peer')]).toEqual([
    expect.stringMatching(/^Failed/),
    false,
  ]);
  expect(await reconciled(testKit())).toBe('UpToDate: valid');
});

test('a cluster that already has the flaw is warned, and its renewals are deployed', async () => {
  await install();
  putLeaf(planner.api, 'binnacle-peer-tls', await provide('peer', FOREIGN), ca.certificate);
  const warning = /^Degraded: Secret my-peer .* binnacle-0\..*before any pod restarts$/;
  expect(await reconciled()).toMatch(warning);
  await provide('peer', FOREIGN);
  expect([await reconciled(), isDeployed('peer')]).toEqual([expect.stringMatching(warning), true]);
});

test('a renewal that lacks names is deployed just before the one in use expires', async () => {
  await install();
  const expiryMs = planner.nowMs + 365 * DAY_MS;
  planner.nowMs = expiryMs - DAY_MS;
  for (const role of ROLES) await provide(role, role === 'peer' ? THREE.slice(1) : undefined);
  expect(await reconciled()).toMatch(/^Failed/);
  planner.nowMs = expiryMs - 30 * 60_000;
  expect([await reconciled(), isDeployed('peer')]).toEqual([
    expect.stringMatching(/^Degraded/),
    true,
  ]);
});

test('a scale-up beyond the names is reported, and stops no renewal', async () => {
  await provide('peer', THREE);
  await install();
  const five = { ...KIT, members: 5 };
  expect(await reconciled(five)).toMatch(
    /^Degraded: Secret my-peer .* names binnacle-3\..*binnacle-4\./,
  );
  await provide('server', [...SERVICES, ...THREE]);
  await reconciled();
  await provide('server', [...SERVICES, ...THREE]);
  expect(await reconciled(five)).toMatch(/^Failed: Secret my-server .* names binnacle-3\./);
  expect(isDeployed('server')).toBe(true);
});

test('a first installation needs peer names only if it has several members', async () => {
  await provide('peer', []);
  expect(await reconciled()).toMatch(
    /^fail: tls.issuer is provided, but Secret my-peer .* binnacle-0\./,
  );
  expect(planner.entry('binnacle-peer-tls', 'tls.crt')).toBe('');
  expect(await reconciled({ ...KIT, members: 1 })).toBe('UpToDate: valid');
});

test("without the Service's full name, an installation works with a notice", async () => {
  await provide('server', [...SERVICES.slice(0, 2), ...THREE]);
  expect(await reconciled()).toMatch(
    /^UpToDate: valid\nSecret my-server .* binnacle.c.svc.cluster.local\./,
  );
});

test("the temporary member's name is needed only while its pod exists", async () => {
  await install();
  await provide('peer', THREE);
  expect([await reconciled(), isDeployed('peer')]).toEqual(['UpToDate: valid', true]);
  planner.api.put(PODS, { metadata: { namespace: 'c', name: 'binnacle-9' } });
  expect(await reconciled()).toMatch(/^Degraded: Secret my-peer .* the name binnacle-9\./);
});

test('a renewal waits for the members that a scale-down removes, without failing', async () => {
  await install();
  const scaleTo = (replicas: number) =>
    planner.api.put(STATEFUL_SETS, {
      metadata: { namespace: 'c', name: 'binnacle' },
      spec: { replicas },
    });
  scaleTo(5);
  await provide('peer', THREE);
  expect([await reconciled(), isDeployed('peer')]).toEqual([
    expect.stringMatching(/^Degraded/),
    false,
  ]);
  scaleTo(3);
  expect([await reconciled(), isDeployed('peer')]).toEqual(['UpToDate: valid', true]);
});

test('a peer certificate from cert-manager is not deployed without its names either', async () => {
  const kit = testKit(ISSUER_SETTINGS['own Issuer']);
  putLeaf(planner.api, 'company', ca, ca.certificate);
  planner.certManager.deploy(kit);
  await install(kit);
  const working = planner.entry('binnacle-peer-tls', 'tls.crt');
  const { certificate, key } = await provide('peer', FOREIGN);
  planner.change('binnacle-peer-issued', { 'tls.crt': certificate, 'tls.key': key });
  const { observed } = await observe(planner.api, kit, planner.now);
  const { remarks } = await reviewCertificates(planner.api, kit, observed, planner.now);
  expect(remarks).toMatchObject([
    { level: 'error', message: expect.stringMatching('peer-issued') },
  ]);
  expect(await planner.next(kit)).toBe('done');
  expect(planner.entry('binnacle-peer-tls', 'tls.crt')).toBe(working);
});

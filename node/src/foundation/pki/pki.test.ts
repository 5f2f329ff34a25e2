import { X509Certificate } from 'node:crypto';
import { beforeAll, expect, it } from 'vitest';
import {
  bundleOf,
  certificatesOf,
  createAuthority,
  fingerprintOf,
  isDue,
  issueLeaf,
  readAuthority,
  reasonToIssue,
  renewAuthority,
  type Authority,
  type Pair,
  type WantedLeaf,
} from './index.ts';

const DAY_MS = 24 * 3600 * 1000;
const NOW = new Date('2026-01-01T00:00:00Z');
const later = (days: number): Date => new Date(NOW.getTime() + days * DAY_MS);
const SERVER: WantedLeaf = {
  commonName: 'server',
  subjectNames: ['localhost', '*.pods.example', '10.0.0.5', '::1', '64:ff9b::10.0.0.5'],
  usages: ['server', 'client'],
  lifetimeDays: 90,
};

let pair: Pair;
let authority: Authority;
let leaf: Pair;

beforeAll(async () => {
  pair = await createAuthority('CN=one CA, O=Binnacle', { lifetimeDays: 900, now: NOW });
  authority = await readAuthority(pair);
  leaf = await issueLeaf(authority, SERVER, NOW);
});

const read = (pem: string): X509Certificate => new X509Certificate(pem);
const reason = (of: Pair | undefined, wanted: WantedLeaf, now: Date = later(1)) =>
  reasonToIssue(of, [authority.certificate], wanted, now);

it('issues the requested certificate', () => {
  const certificate = read(leaf.certificate);
  expect(certificate.checkIssued(authority.certificate)).toBe(true);
  expect(certificate.verify(authority.certificate.publicKey)).toBe(true);
  expect(certificate.subject).toBe('CN=server');
  expect(certificate.ca).toBe(false);
  expect(certificate.validToDate).toEqual(later(90));
  expect(certificate.checkHost('a.pods.example')).toBe('*.pods.example');
  expect(certificate.checkIP('::1')).toBe('::1');
  expect(reason(leaf, SERVER)).toBeUndefined();
});

it('links a leaf to its CA’s key, to distinguish CAs with the same name', async () => {
  const twin = await createAuthority(authority.subject, { lifetimeDays: 900, now: NOW });
  expect(read(leaf.certificate).checkIssued(read(twin.certificate))).toBe(false);
});

it.each<[string, Partial<WantedLeaf>, number, string | undefined]>([
  ['names that are there already', { subjectNames: ['localhost'] }, 1, undefined],
  ['a name more', { subjectNames: ['other'] }, 1, 'names were added'],
  ['a wildcard more', { subjectNames: ['*.other'] }, 1, 'names were added'],
  ['a wildcard that another ends with', { subjectNames: ['*.pods.ex'] }, 1, 'names were added'],
  ['an address more', { subjectNames: ['10.0.0.6'] }, 1, 'names were added'],
  ['another common name', { commonName: 'peer' }, 1, 'the common name changed'],
  ['its last day before the last third', {}, 59, undefined],
  ['the last third of its life', {}, 61, 'renewal'],
  ['a time after its life', {}, 100, 'renewal'],
])('looks at %s', (_, change, days, expected) => {
  expect(reason(leaf, { ...SERVER, ...change }, later(days))).toBe(expected);
});

it.each([
  [2, 24, true],
  [2, 12, false],
  [3, 24, false],
  [3, 48, true],
  [5, 72, false],
  [1, 1, false],
])(
  'renews a certificate of %i days after %i hours: %s, as the job that looks once a day needs it',
  async (lifetimeDays, hours, expected) => {
    const short = await issueLeaf(authority, { ...SERVER, lifetimeDays }, NOW);
    const then = new Date(NOW.getTime() + hours * 3_600_000);
    expect(isDue(read(short.certificate), then)).toBe(expected);
  },
);

it('backdates certificates for clocks that are an hour slow', () => {
  const hourAgo = new Date(NOW.getTime() - 3_600_000);
  for (const { certificate } of [pair, leaf])
    expect(read(certificate).validFromDate).toEqual(hourAgo);
});

it('does not immediately renew a leaf that expires with its CA', async () => {
  const late = new Date(later(900).getTime() - 600_000);
  expect(isDue(read((await issueLeaf(authority, SERVER, late)).certificate), late)).toBe(false);
});

it('detects missing, unreadable or mismatched files, another CA, and changed key usage', async () => {
  expect(reason(undefined, SERVER)).toBe('new');
  expect(reason({ ...leaf, certificate: 'nonsense' }, SERVER)).toMatch(
    /^the old one was unreadable/,
  );
  expect(reason({ ...leaf, key: '' }, SERVER)).toMatch(/^the old one was unreadable/);
  expect(reason({ ...leaf, key: pair.key }, SERVER)).toBe('the key did not match');
  const other = await createAuthority('CN=other', { lifetimeDays: 900, now: NOW });
  expect(reasonToIssue(leaf, [read(other.certificate)], SERVER, later(1))).toBe('the CA changed');
  const either = [read(other.certificate), authority.certificate];
  expect(reasonToIssue(leaf, either, SERVER, later(1))).toBeUndefined();
  const client = { ...SERVER, usages: ['client'] as const };
  expect(reason(await issueLeaf(authority, client, NOW), SERVER)).toBe('the key usage changed');
});

it('renews a CA with the same key, and keeps leaves within its validity', async () => {
  const certificate = await renewAuthority(authority, { lifetimeDays: 30, now: later(800) });
  expect(read(leaf.certificate).checkIssued(read(certificate))).toBe(true);
  const renewed = await readAuthority({ certificate, key: pair.key });
  const late = await issueLeaf(renewed, SERVER, later(800));
  expect(read(late.certificate).validToDate).toEqual(later(830));
});

it('rejects a CA that cannot issue certificates', async () => {
  await expect(readAuthority({ ...pair, certificate: '' })).rejects.toThrow('invalid certificate');
  await expect(readAuthority({ ...pair, key: 'x' })).rejects.toThrow('invalid or unsupported key');
  await expect(readAuthority({ ...pair, key: leaf.key })).rejects.toThrow('does not match');
});

it('bundles certificates, each once, and reads them back', () => {
  const both = [authority.certificate, read(leaf.certificate), authority.certificate];
  const bundle = bundleOf(both);
  expect(certificatesOf(bundle).map(fingerprintOf)).toEqual(both.slice(0, 2).map(fingerprintOf));
  expect(fingerprintOf(authority.certificate)).toMatch(/^[0-9a-f]{64}$/);
  expect(() => certificatesOf('')).toThrow('no certificate');
  expect(() => certificatesOf(bundle.slice(0, -40))).toThrow('a certificate is truncated');
});

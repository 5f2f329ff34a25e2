import { expect, test } from 'vitest';
import { readAuthority, renewAuthority, type Pair } from '../../../foundation/pki/index.ts';
import type { KitTls } from '../../cluster-config/index.ts';
import { leafFingerprint } from '../certificates.ts';
import { plan } from '../plan.ts';
import type { Observed, PlanInput } from '../step.ts';
import {
  NOW,
  NO_LEAVES,
  caOf,
  daysLater,
  inputOf,
  leavesOf,
  newCa,
  pemOf,
  signersOf,
  trustOf,
  type TestCa,
} from '../testing/inputs.ts';
import { ISSUER_SETTINGS } from '../testing/issuers.ts';
import { certManagerOffer, nextCas, planProbe } from './cert-manager.ts';

const OWN_CA = ISSUER_SETTINGS['cert-manager'];
const COMPANY = ISSUER_SETTINGS['own Issuer'];

const [ca, other] = [await newCa('CN=CA', 100, daysLater(-10)), await newCa('CN=other', 50)];
const sources = await leavesOf(ca, [ca], daysLater(-1));
const fromOther = await leavesOf(other);

async function copyOf({ pair }: TestCa, subject: string): Promise<TestCa> {
  const authority = { ...(await readAuthority(pair)), subject };
  const certificate = await renewAuthority(authority, { lifetimeDays: 1000, now: NOW });
  return caOf({ ...pair, certificate });
}

const holding = (current: Pair) => ({ authority: { number: 1, generation: 1, current } });

/** The certificates of `ca` are issued and in use. */
function settled(
  tls: Partial<KitTls>,
  observed: Partial<Observed> = {},
  more: Partial<PlanInput> = {},
): PlanInput {
  const trust = trustOf(signersOf(ca));
  return { ...inputOf({ sources, leaves: sources, trust, ...observed }, tls), ...more };
}

/** The action with its reason, or 'offer'. */
function nextOf(input: PlanInput): string {
  const next = certManagerOffer(input);
  if (!('kind' in next)) return 'offer';
  if (next.kind === 'request-reissue') return `reissue ${next.secret}: ${next.reason}`;
  return 'message' in next ? `${next.kind}: ${next.message}` : next.kind;
}

test.each<[string, Partial<Observed>, number]>([
  ['offer', {}, 1],
  ['wait: Secret binnacle-ca has no CA yet', { authority: undefined }, 1],
  ['wait: Secret binnacle-ca has no CA yet', holding({ ...ca.pair, key: '' }), 1],
  ['reissue binnacle-ca: its CA was retired', { trust: trustOf(signersOf(ca, 'removed')) }, 1],
  ['still has the built-in CA', holding((await newCa('CN=CA 1, O=Binnacle')).pair), 1],
  [
    'reissue binnacle-ca: it has the key of an earlier CA',
    holding((await copyOf(ca, 'CN=renamed')).pair),
    1,
  ],
  ['reissue binnacle-ca: tls.caGeneration changed from 1 to 2', {}, 2],
  ['offer', { trust: trustOf(signersOf(ca, 'pending')) }, 2],
  ['reissue binnacle-server-issued: the CA changed', holding(other.pair), 1],
  ['wait: Secret binnacle-server-issued does not exist', { sources: NO_LEAVES }, 1],
  [
    'was issued by Issuer/company, not yet by Issuer/binnacle-ca',
    { sources: { ...sources, peer: { ...sources.peer, issuedBy: 'Issuer/company' } } },
    1,
  ],
  [
    'offer',
    { sources: { ...sources, peer: { ...sources.peer, issuedBy: 'Issuer/binnacle-ca' } } },
    1,
  ],
])("with cert-manager's own CA: %s", (next, observed, caGeneration) => {
  expect(
    nextOf(settled({ ...OWN_CA, caGeneration }, { ...holding(ca.pair), ...observed })),
  ).toContain(next);
});

test.each<[string, Partial<Observed>]>([
  ['offer', {}],
  [
    'reissue binnacle-server-issued: the CA changed',
    { probe: { ...fromOther.server, issuedBy: 'Issuer/company' } },
  ],
  ['offer', { probe: { ...fromOther.server, issuedBy: 'Issuer/earlier' } }],
  [
    'reissue binnacle-server-issued: the issuer has a newer CA certificate',
    { probe: (await leavesOf(await copyOf(ca, 'CN=CA'))).server },
  ],
  [
    'wait: Secret binnacle-server-issued does not exist',
    { sources: NO_LEAVES, probe: fromOther.server },
  ],
])('with an issuer of the user, the newest certificate shows its CA: %s', (next, observed) => {
  expect(nextOf(settled(COMPANY, observed))).toContain(next);
});

test('a certificate that the operator wants replaced is reissued once', () => {
  const retired = [leafFingerprint(sources.peer)];
  expect(nextOf(settled(COMPANY, {}, { retired }))).toBe(
    'reissue binnacle-peer-issued: rotation was requested',
  );
  const leaves = { ...sources, peer: fromOther.peer };
  expect(nextOf(settled(COMPANY, { leaves }, { retired: [leafFingerprint(leaves.peer)] }))).toBe(
    'offer',
  );
  expect(nextOf(settled({ ...COMPANY, certificateGeneration: 2 }))).toContain(
    'changed from 1 to 2',
  );
});

test('the issuer is probed early only if its CA was retired or has expired', () => {
  const PROBE = 'reissue binnacle-probe-issued';
  const retired = { trust: trustOf(signersOf(ca, 'removed')) };
  expect(nextOf(settled(COMPANY, {}, { probe: 'due' }))).toBe('offer');
  expect(nextOf(settled(COMPANY, retired, { probe: 'due' }))).toContain(PROBE);
  expect(
    nextOf(settled(COMPANY, { ...retired, probe: sources.server }, { probe: 'requested' })),
  ).toBe('offer');
  expect(nextOf(settled(COMPANY, {}, { probe: 'due', now: daysLater(95) }))).toContain(PROBE);
});

test('a run with TLS ends only after a valid probe certificate', () => {
  const kindOf = (input: PlanInput) => plan(input).action.kind;
  expect(kindOf(settled(COMPANY))).toBe('done');
  expect(kindOf(settled(COMPANY, {}, { probe: 'due' }))).toBe('request-reissue');
  expect(kindOf(settled(COMPANY, {}, { probe: 'requested' }))).toBe('wait');
  expect(kindOf(settled(COMPANY, { probe: sources.server }, { probe: 'requested' }))).toBe('done');
  const policy = { accept: 'plain', advertise: 'http' } as const;
  expect(kindOf(settled({ ...COMPANY, mode: 'plain' }, { policy }, { probe: 'due' }))).toBe('done');
  expect(planProbe(settled({}, {}, { probe: 'due' }))).toBeUndefined();
});

test('a wait for cert-manager comes before a change of the mode', () => {
  const input = settled({ ...COMPANY, mode: 'server' }, { sources: NO_LEAVES });
  expect(plan(input).action.kind).toBe('wait');
});

test('the offer includes a renewed copy of the own CA', async () => {
  const renewed = await copyOf(ca, 'CN=CA');
  const offer = certManagerOffer(settled(OWN_CA, holding(renewed.pair)));
  expect('kind' in offer ? [] : offer.peer.alsoTrusted.map(String).join('')).toContain(
    pemOf(renewed).trim(),
  );
});

test('a certificate without a CA shows nothing about the issuer', () => {
  const probe = { ...fromOther.server, bundle: '' };
  expect(nextOf(settled(COMPANY, { probe }))).not.toContain('a newer CA certificate');
  const { kit, observed } = settled(COMPANY, { sources: NO_LEAVES });
  expect(nextCas(kit, observed, NOW)).toEqual([]);
});

test('a self-signed certificate is rejected', async () => {
  const { pair } = await newCa('CN=root', 50);
  const leaf = { pair, bundle: pair.certificate };
  const input = settled(COMPANY, { sources: { ...sources, client: leaf } });
  expect(nextOf(input)).toContain('fail: Secret binnacle-client-issued has a self-signed');
});

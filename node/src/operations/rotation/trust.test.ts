import { expect, test } from 'vitest';
import { fingerprintOf, readAuthority, renewAuthority } from '../../foundation/pki/index.ts';
import { idOf, type Leaves } from './certificates.ts';
import { byRole, type Role } from './names.ts';
import {
  NOW,
  NO_LEAVES,
  caOf,
  leavesOf,
  newCa,
  newIntermediate,
  pemOf,
  signersOf,
  trustOf,
} from './testing/inputs.ts';
import {
  areActive,
  isRetired,
  isUsedKey,
  marksOf,
  oldCasOf,
  parseTrust,
  trustFrom,
  type Signer,
  type Trust,
} from './trust.ts';

const [old, next] = [await newCa('CN=old'), await newCa('CN=next')];
const issuing = await newIntermediate(old);
const fromNext = await leavesOf(next);
const fromIssuing = await leavesOf(issuing, [issuing, old]);

function combined(record: Trust | undefined, leaves: Leaves, retiredCas: string[] = []) {
  return trustFrom({
    copies: record ? [record] : [],
    retirements: { retiredCas, reinstatements: 0 },
    leaves,
    origin: { issuer: 'self', generation: 1 },
    now: NOW,
  });
}

const stagesOf = ({ trust }: { trust: Trust }, role: Role = 'server'): string[] =>
  trust.signers.filter((one) => one.role === role).map(({ ca, stage }) => `${ca.subject} ${stage}`);

test('a certificate without a CA may not be presented', () => {
  expect(areActive(trustOf(signersOf(old)), [], 'server')).toBe(false);
});

test('members learn which CAs are old, and whether their clients stay connected', () => {
  const announced = (clients: Signer['clients']) =>
    oldCasOf(trustOf(signersOf(next), signersOf(old, 'active', { clients })));
  const oldCas = [fingerprintOf(old.ca)];
  expect(announced(undefined)).toEqual({});
  expect(announced('reconnect')).toEqual({ oldCas });
  expect(announced('report')).toEqual({ oldCas, keepsConnections: true });
});

test('a CA is retired from its removal on, and older records list its fingerprint', () => {
  expect(isRetired(trustOf(signersOf(old)), old.ca)).toBe(false);
  expect(isRetired(trustOf(signersOf(old, 'removed')), old.ca)).toBe(true);
  expect(isRetired({ ...trustOf(), retiredCas: [fingerprintOf(old.ca)] }, old.ca)).toBe(true);
});

test('a key is recognized under another name', async () => {
  const authority = { ...(await readAuthority(old.pair)), subject: 'CN=renamed' };
  const certificate = await renewAuthority(authority, { lifetimeDays: 10, now: NOW });
  const { ca } = caOf({ ...old.pair, certificate });
  expect(isUsedKey(trustOf(signersOf(old)), ca)).toBe(true);
  expect(isUsedKey({ ...trustOf(), retiredCas: marksOf(old.ca) }, ca)).toBe(true);
  expect(isUsedKey(trustOf(signersOf(next)), ca)).toBe(false);
});

test('an invalid record counts as missing', () => {
  expect(parseTrust('{"serial":"one"}')).toBeUndefined();
});

test('neither an old Secret nor an old record brings back a retired CA', () => {
  const found = combined(trustOf(signersOf(old)), fromIssuing, [idOf(old.ca)]);
  expect([found.leaves, found.trust.signers]).toEqual([NO_LEAVES, []]);
});

test('an active CA that no Secret has is retired only if the record is outdated', () => {
  const record = trustOf(signersOf(old), signersOf(next), signersOf(issuing, 'pending'));
  expect(stagesOf(combined(record, fromNext))).toEqual([
    'CN=old active',
    'CN=next active',
    'CN=Issuing CA pending',
  ]);
  const outdated = combined(
    record,
    byRole((role) => ({ ...fromNext[role], serial: 2 })),
  );
  expect(stagesOf(outdated)).toEqual(['CN=next active', 'CN=Issuing CA pending']);
  expect(isRetired(outdated.trust, old.ca)).toBe(true);
});

test('a CA that has not signed the certificate is pending, unless the record is current', () => {
  const leaves = byRole((role) => ({ ...fromNext[role], bundle: pemOf(old, next) }));
  expect(stagesOf(combined(undefined, leaves))).toEqual(['CN=old pending', 'CN=next active']);
  expect(stagesOf(combined(trustOf(), leaves))).toEqual(['CN=next active']);
  const outdated = { ...trustOf(signersOf(next)), serial: -1 };
  expect(stagesOf(combined(outdated, leaves))).toEqual(['CN=next active', 'CN=old pending']);
});

test('the root above a recorded CA is not added again', () => {
  expect(stagesOf(combined(trustOf(signersOf(issuing)), fromIssuing))).toEqual([
    'CN=Issuing CA active',
  ]);
});

test('a root that only clients trust does not become active', () => {
  const pinned = { ...fromIssuing, server: { ...fromIssuing.server, bundle: pemOf(issuing) } };
  const both = ['CN=Issuing CA active', 'CN=old active'];
  expect(stagesOf(combined(trustOf(), pinned), 'client')).toEqual(['CN=Issuing CA active']);
  expect(stagesOf(combined(trustOf(), pinned), 'peer')).toEqual(both);
  expect(stagesOf(combined(trustOf(), fromIssuing), 'client')).toEqual(both);
  const separate = { ...fromIssuing, client: fromNext.client };
  expect(stagesOf(combined(trustOf(), separate), 'client')).toEqual(['CN=next active']);
});

test('a certificate that none of its CAs has signed adds nothing to the record', () => {
  const leaves = byRole((role) => ({ ...fromNext[role], bundle: pemOf(old) }));
  expect(stagesOf(combined(trustOf(signersOf(old)), leaves))).toEqual(['CN=old active']);
});

test('a renewed copy of a CA replaces the recorded one', async () => {
  const terms = { lifetimeDays: 5000, now: NOW };
  const renewed = await renewAuthority(await readAuthority(next.pair), terms);
  const leaves = byRole((role) => ({ ...fromNext[role], bundle: renewed }));
  const [signer] = combined(trustOf(signersOf(next)), leaves).trust.signers;
  expect(signer?.ca.validToDate.getTime()).toBeGreaterThan(next.ca.validToDate.getTime());
});

// What a rotation writes to each Secret, and when a new CA may sign.
import { expect, test } from 'vitest';
import { issueLink, readAuthority } from '../../foundation/pki/index.ts';
import type { StoredLeaf } from './certificates.ts';
import type { Offer } from './issuers/offer.ts';
import { byRole } from './names.ts';
import { finalCas, restartNotice, trustGate } from './rotation-state.ts';
import { planRotation } from './rotation.ts';
import {
  NOW,
  daysLater,
  inputOf,
  leavesOf,
  newCa,
  offerOf,
  pemOf,
  signersOf,
  trustOf,
} from './testing/inputs.ts';

const [old, next, other] = [await newCa('CN=old'), await newCa('CN=next'), await newCa('CN=other')];
const settled = await leavesOf(old);
const widened = await leavesOf(old, [old, next]);
const foreign = await leavesOf(other);
const ROTATING = trustOf(signersOf(old), signersOf(next, 'pending'));
const NO_PAIR = { certificate: '', key: '' };

const RENEWING: Offer = byRole((role) => ({
  ...offerOf(next)[role],
  renewal: { reason: 'the CA changed', leaf: { signer: next.pair }, cas: [next.ca] },
}));

test('only with client certificates, the first step says how the rotation ends for clients', () => {
  const endingIn = (mode: 'mutual' | 'server') =>
    planRotation(inputOf({ trust: trustOf(signersOf(old)) }, { mode }), offerOf(next), true)
      ?.action;
  expect(endingIn('mutual')).toMatchObject({ ending: expect.stringMatching(/^; ./) });
  expect(endingIn('server')).toMatchObject({ kind: 'begin-rotation', ending: '' });
});

test.each<[string, Partial<StoredLeaf>, object]>([
  ['a key that does not match', { pair: { ...settled.peer.pair, key: other.pair.key } }, NO_PAIR],
  ['a certificate from an unknown CA', { pair: foreign.peer.pair }, NO_PAIR],
  ['a link that is not needed', { links: pemOf(other) }, settled.peer.pair],
  ["cert-manager's annotations", { issuedBy: 'Issuer/company' }, settled.peer.pair],
])('a Secret with %s is written again', (_, change, pair) => {
  const leaves = { ...settled, peer: { ...settled.peer, ...change } };
  const step = planRotation(
    inputOf({ leaves, trust: trustOf(signersOf(old)) }),
    offerOf(old),
    true,
  );
  expect(step).toEqual({
    action: { kind: 'write-bundle', role: 'peer', pair, links: '', bundle: pemOf(old) },
  });
});

test('a certificate from a pending CA replaces an expired one at once', () => {
  const input = inputOf({ leaves: widened, trust: ROTATING });
  expect(planRotation(input, RENEWING, true)?.action.kind).toBe('activate-ca');
  expect(planRotation({ ...input, now: daysLater(1000) }, RENEWING, true)).toMatchObject({
    action: { kind: 'write-leaf', role: 'server' },
  });
});

test('but not an unusable one of the members, which keep what they have loaded', () => {
  const leaves = {
    ...widened,
    server: { ...widened.server, pair: { ...widened.server.pair, key: '' } },
  };
  const input = { ...inputOf({ leaves, trust: ROTATING }), now: daysLater(1000) };
  expect(planRotation(input, RENEWING, true)?.action).toMatchObject({
    kind: 'write-bundle',
    role: 'server',
    pair: NO_PAIR,
  });
});

test('a withdrawn CA stays pending in the Secret of its own role, and is not activated', () => {
  const trust = trustOf(
    signersOf(old),
    signersOf(other, 'pending', { role: 'client' }),
    signersOf(next, 'pending'),
  );
  const leaves = { ...widened, client: { ...widened.client, bundle: pemOf(old, other, next) } };
  const { signers } = trustOf(
    signersOf(old),
    signersOf(other, 'pending', { role: 'client' }),
    signersOf(next),
  );
  expect(planRotation(inputOf({ leaves, trust }), offerOf(next), false)).toEqual({
    action: expect.objectContaining({
      kind: 'activate-ca',
      trust: expect.objectContaining({ signers }),
    }),
  });
});

test('a linked CA of the user gets a grace period, and an unlinked built-in one a notice too', async () => {
  const links = await issueLink(await readAuthority(old.pair), next.ca, NOW);
  const linked = inputOf({ leaves: widened, trust: ROTATING, caCopy: { pair: NO_PAIR, links } });
  expect(planRotation(linked, offerOf(next), true)).toMatchObject({
    notBefore: expect.any(Date),
    notice: undefined,
  });
  const authority = { number: 1, generation: 1, current: old.pair };
  const step = planRotation(
    inputOf({ leaves: widened, trust: ROTATING, authority }),
    offerOf(next),
    true,
  );
  expect(step?.notice).toContain(`must restart before ${step?.notBefore?.toISOString()}`);
  expect(restartNotice(undefined)).toContain('restart them now');
});

test("peers trust neither the clients' CA nor the trust bundle, and nobody a retired CA", async () => {
  const retired = await newCa('CN=retired');
  const trust = trustOf(signersOf(retired, 'removed'));
  const offer = { ...offerOf(old), peer: offerOf(next, retired).peer };
  const rotation = {
    ...inputOf({ trustBundle: pemOf(other, retired) }),
    trust,
    offer,
    isInUse: true,
  };
  expect(
    byRole((role) => [...new Set(finalCas(rotation, role).map(({ subject }) => subject))]),
  ).toEqual({
    server: ['CN=old', 'CN=other'],
    peer: ['CN=next'],
    client: ['CN=old', 'CN=other'],
  });
});

test('members that are down are ignored only while a Secret has no certificate for them', () => {
  const gateOf = (peer: StoredLeaf) =>
    trustGate(inputOf({ leaves: { ...settled, peer } }).observed);
  expect(gateOf(settled.peer).onlyRunning).toBe(false);
  expect(gateOf({ ...settled.peer, pair: NO_PAIR }).onlyRunning).toBe(true);
});

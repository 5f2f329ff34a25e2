import { expect, test } from 'vitest';
import type { KitTls } from '../cluster-config/index.ts';
import { plan } from './plan.ts';
import { awaitSharedBundle } from './shared-bundle.ts';
import {
  daysLater,
  inputOf,
  leavesOf,
  newCa,
  offerOf,
  pemOf,
  signersOf,
  trustOf,
  type TestCa,
} from './testing/inputs.ts';

const current = await newCa('CN=here CA 1, O=Binnacle');
const next = await newCa('CN=here CA 2, O=Binnacle');
const otherSite = await newCa('CN=there CA 1, O=Binnacle');
const expired = await newCa('CN=there CA 0, O=Binnacle', 10, daysLater(-20));
const retired = await newCa('CN=here CA 0, O=Binnacle');
const company = await newCa('CN=Company');

const trustBundle = { kind: 'ConfigMap', name: 'sites', key: 'ca.crt' } as const;
const authority = {
  number: 1,
  generation: 1,
  current: current.pair,
  next: { pair: next.pair, generation: 2 },
};

test.each<[string, boolean, TestCa[], Partial<KitTls>]>([
  ['both sites', true, [current, otherSite], { trustBundle }],
  ['the next CA too', false, [current, otherSite, next], { trustBundle }],
  ['only this site', false, [current], { trustBundle }],
  ['only the other site', false, [otherSite], { trustBundle }],
  ['a CA of the user', false, [current, company], { trustBundle }],
  ['an expired CA', false, [current, expired], { trustBundle }],
  ['a retired CA', false, [current, retired], { trustBundle }],
  ['both sites, without TLS', false, [current, otherSite], { trustBundle, mode: 'plain' }],
  [
    'both sites, with cert-manager',
    false,
    [current, otherSite],
    { trustBundle, issuer: 'cert-manager' },
  ],
  ['both sites, and is no longer configured', false, [current, otherSite], {}],
])('if the bundle lists %s, the next CA waits: %s', (_, isWaiting, listed, tls) => {
  const trust = trustOf(signersOf(retired, 'removed'));
  const input = inputOf({ authority, trust, trustBundle: pemOf(...listed) }, tls);
  const action = awaitSharedBundle({ ...input, trust, offer: offerOf(next), isInUse: true });
  expect(action?.kind).toBe(isWaiting ? 'wait' : undefined);
});

test('nothing waits without a next built-in CA', () => {
  for (const state of [undefined, { number: 1, generation: 1, current: current.pair }]) {
    const input = inputOf(
      { authority: state, trustBundle: pemOf(current, otherSite) },
      { trustBundle },
    );
    const rotation = { ...input, trust: trustOf(), offer: offerOf(next), isInUse: true };
    expect(awaitSharedBundle(rotation)).toBeUndefined();
  }
});

test('the wait holds up the rotation, but not a change of the mode', async () => {
  const leaves = await leavesOf(current, [current, next, otherSite]);
  const observed = {
    // Without its key, the current CA is neither copied nor linked first.
    authority: { ...authority, current: { ...current.pair, key: '' } },
    trust: trustOf(signersOf(current), signersOf(next, 'pending')),
    trustBundle: pemOf(current, otherSite),
    leaves: { ...leaves, peer: { ...leaves.peer, bundle: pemOf(current, next) } },
  };
  expect(plan(inputOf(observed, { trustBundle })).action).toMatchObject({
    kind: 'wait',
    isForOperator: true,
  });
  expect(plan(inputOf(observed, { trustBundle, mode: 'server' })).action.kind).toBe('set-policy');
});

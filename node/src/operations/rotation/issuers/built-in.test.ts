import { expect, test } from 'vitest';
import type { AuthorityState } from '../authority-state.ts';
import type { Observed } from '../step.ts';
import { daysLater, inputOf, newCa, signersOf, trustOf, type TestCa } from '../testing/inputs.ts';
import { builtInOffer } from './built-in.ts';

const [current, next] = [await newCa('CN=CA 1, O=Binnacle'), await newCa('CN=CA 2, O=Binnacle')];
const expired = await newCa('CN=expired', 10, daysLater(-20));
const aged = await newCa('CN=aged', 100, daysLater(-90));
const ACTIVE = signersOf(current);

const withoutKey = (one: TestCa): TestCa => ({ ...one, pair: { ...one.pair, key: '' } });
const stateOf = (first: TestCa, second?: TestCa): AuthorityState => ({
  number: 1,
  generation: 1,
  current: first.pair,
  ...(second && { next: { pair: second.pair, generation: 1 } }),
});

test.each<[string, AuthorityState, Observed['trust']]>([
  [
    'the key of the trusted CA is not available',
    stateOf(next),
    trustOf(signersOf(next, 'removed'), ACTIVE),
  ],
  ['the key of the next CA is corrupt', stateOf(current, withoutKey(next)), trustOf(ACTIVE)],
  ['the next CA expired', stateOf(current, expired), trustOf(ACTIVE)],
  [
    'tls.issuer changed',
    stateOf(current),
    trustOf(signersOf(current, 'active', { issuer: 'cert-manager' })),
  ],
  ['a CA that is not in the CA Secret', stateOf(next), trustOf(ACTIVE)],
])('another CA is created: %s', (reason, authority, trust) => {
  expect(builtInOffer(inputOf({ authority, trust }))).toMatchObject({
    kind: 'create-next-authority',
    reason: expect.stringContaining(reason),
  });
});

test('a retired CA is not kept as the current one', () => {
  const trust = trustOf(signersOf(next, 'removed'), ACTIVE);
  expect(builtInOffer(inputOf({ trust }))).toMatchObject({
    current: { certificate: String(current.ca) },
  });
});

test.each<[string, TestCa, 'active' | 'pending', TestCa]>([
  ['the current CA while it can', current, 'active', current],
  ['the next CA if the key is lost', withoutKey(current), 'active', next],
  ['the next CA if the current one has expired', expired, 'active', next],
  ['the next CA if the current one is not trusted yet', current, 'pending', next],
])('during a rotation, a missing certificate is signed by %s', (_, first, stage, signer) => {
  const trust = trustOf(signersOf(first, stage), signersOf(next, 'pending'));
  expect(builtInOffer(inputOf({ authority: stateOf(first, next), trust }))).toMatchObject({
    server: { renewal: { leaf: { signer: signer.pair } } },
  });
});

const LOST = stateOf(withoutKey(current));
const foreign = (stage: 'active' | 'removed') => signersOf(next, stage, { issuer: 'provided' });

test.each<[string, boolean, number, Partial<Observed>]>([
  ['a lost key', true, 1, {}],
  ['a lost key, and a higher generation', false, 2, {}],
  ['a lost key, and a generation that was applied', true, 2, { usedCaGeneration: 2 }],
  [
    'a lost key during a change of the issuer',
    false,
    1,
    { trust: trustOf(ACTIVE, foreign('active')) },
  ],
  [
    'a lost key after a change of the issuer',
    true,
    1,
    { trust: trustOf(ACTIVE, foreign('removed')) },
  ],
  [
    'a lost key during a requested rotation',
    false,
    1,
    { trust: trustOf(ACTIVE, signersOf(next, 'pending', { generation: 2 })) },
  ],
  [
    'a generation above that of the CA Secret',
    false,
    2,
    { authority: stateOf(current), usedCaGeneration: 2 },
  ],
  [
    'an aged CA',
    true,
    1,
    { authority: stateOf(aged), trust: trustOf(signersOf(aged), foreign('active')) },
  ],
])('a rotation for %s is automatic: %s', (_, isAutomatic, caGeneration, observed) => {
  const input = inputOf({ authority: LOST, trust: trustOf(ACTIVE), ...observed }, { caGeneration });
  expect(builtInOffer(input)).toMatchObject({ kind: 'create-next-authority', isAutomatic });
});

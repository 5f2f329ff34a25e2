import { expect, test } from 'vitest';
import { issueLink, readAuthority, type Pair } from '../../foundation/pki/index.ts';
import { keepsOldClients, linksFrom, planCaCopy, planLink } from './links.ts';
import {
  NOW,
  caOf,
  daysLater,
  inputOf,
  leavesOf,
  newCa,
  newIntermediate,
  offerOf,
  signersOf,
  trustOf,
  type TestCa,
} from './testing/inputs.ts';
import type { Signer } from './trust.ts';

const [old, next, other] = [await newCa('CN=old'), await newCa('CN=next'), await newCa('CN=other')];
const leaves = await leavesOf(old);

const link = async (from: TestCa, to: TestCa): Promise<string> =>
  issueLink(await readAuthority(from.pair), to.ca, NOW);
const withCopy = (links: string, pair: Pair = old.pair) =>
  inputOf({ caCopy: { pair, links }, leaves });

function subjectsFrom({ ca }: TestCa, links: string[], now = NOW): string[] {
  return linksFrom({ ...withCopy(links.join('')), now }, [ca]).map(({ subject }) => subject);
}

test('a chain has the four newest links, whatever their order', async () => {
  const cas = await Promise.all([0, 1, 2, 3, 4, 5].map((number) => newCa(`CN=${number}`)));
  const links = await Promise.all(cas.slice(1).map((ca, i) => link(cas[i]!, ca)));
  expect(subjectsFrom(cas[5]!, links)).toEqual(['CN=5', 'CN=4', 'CN=3', 'CN=2']);
});

test('a chain ends where a rollback has linked two CAs to each other', async () => {
  const links = [await link(old, next), await link(next, old)];
  expect(subjectsFrom(next, links)).toEqual(['CN=next', 'CN=old']);
});

test('an expired link is not presented', async () => {
  expect(subjectsFrom(next, [await link(old, next)], daysLater(4000))).toEqual([]);
});

test('a damaged copy of the CA is written again', () => {
  const authority = { number: 1, generation: 1, current: old.pair };
  const planFor = (pair: Pair) =>
    planCaCopy(inputOf({ authority, leaves, caCopy: { pair, links: '' } }));
  expect(planFor(old.pair)).toBeUndefined();
  for (const damage of [{ key: '' }, { certificate: '' }])
    expect(planFor({ ...old.pair, ...damage })).toEqual({ kind: 'copy-ca', pair: old.pair });
});

test('only a CA is linked, with a usable key, unless that key has linked it already', async () => {
  expect(planLink(withCopy(await link(other, next)), offerOf(next))?.kind).toBe('link-ca');
  expect(planLink(withCopy(await link(old, next)), offerOf(next))).toBeUndefined();
  expect(planLink(withCopy('', { ...old.pair, key: '' }), offerOf(next))).toBeUndefined();
  expect(planLink(withCopy(''), offerOf(caOf(leaves.server.pair)))).toBeUndefined();
});

const [first, second] = [await newIntermediate(other), await newIntermediate(other)];

test.each<[string, boolean, Signer[], TestCa[], string]>([
  ['an unrelated CA', false, signersOf(old), [next], ''],
  ['a CA that has signed a link', true, signersOf(old), [next], await link(old, next)],
  ['a CA that has not signed the link', false, signersOf(old), [next], await link(other, next)],
  ['a CA of the peers', true, signersOf(old, 'active', { role: 'peer' }), [next], ''],
  ['a CA that has never signed', true, signersOf(old, 'pending'), [next], ''],
  ['the same intermediate CA', true, signersOf(first), [first], ''],
  ['another intermediate CA', false, signersOf(first), [second], ''],
  ['another intermediate CA, and its root', true, signersOf(first), [second, other], ''],
])(
  'clients that know only %s accept the new certificate: %s',
  (_, isKept, signers, [ca, ...roots], links) => {
    const input = inputOf({ trust: trustOf(signers), caCopy: { pair: old.pair, links } });
    expect(keepsOldClients(input, offerOf(ca!, ...roots))).toBe(isKept);
  },
);

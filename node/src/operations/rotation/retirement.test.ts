import { expect, test } from 'vitest';
import { fingerprintOf } from '../../foundation/pki/index.ts';
import type { KitTls } from '../cluster-config/index.ts';
import { idOf } from './certificates.ts';
import type { Offer } from './issuers/offer.ts';
import { idleMinutesOf, planRemoval, planRetired, planReturn } from './retirement.ts';
import type { Rotation } from './rotation-state.ts';
import type { Step } from './step.ts';
import { inputOf, newCa, offerOf, signersOf, trustOf } from './testing/inputs.ts';
import { marksOf, type Signer } from './trust.ts';

const [old, next] = [await newCa('CN=old'), await newCa('CN=next')];
const builtIn = await newCa('CN=CA 1, O=Binnacle');

/** `next` signs everything, and `others` are recorded too. */
function rotationOf(
  others: Signer[],
  tls: Partial<KitTls> = {},
  offer: Offer = offerOf(next),
): Rotation {
  const trust = trustOf(signersOf(next), others);
  return { ...inputOf({ trust }, tls), trust, offer, isInUse: true };
}

/** What the step records about the CAs other than `next`. */
function recordedBy(step: Step | undefined): string[] | undefined {
  if (step === undefined || !('trust' in step.action)) return undefined;
  return step.action.trust.signers
    .filter(({ ca }) => ca !== next.ca)
    .map(({ role, stage, clients }) => [role, stage, clients ?? []].flat().join(' '));
}

const removalOf = (rotation: Rotation) => recordedBy(planRemoval({ ...rotation, isInUse: false }));
const OLD_CLIENTS = signersOf(old, 'active', { role: 'client' });

test('only the built-in CA rotates automatically', () => {
  const authority = { number: 1, generation: 1, current: old.pair, isAutomatic: true };
  expect(idleMinutesOf(inputOf({ authority }, { issuer: 'cert-manager' }))).toBe(0);
});

test('a CA that has never signed is retired only if it is a built-in one', () => {
  expect(removalOf(rotationOf(signersOf(old, 'pending', { role: 'peer' })))).toEqual([]);
  expect(removalOf(rotationOf(signersOf(builtIn, 'pending', { role: 'peer' })))).toEqual([
    'peer removed',
  ]);
});

test('a CA is removed once', () => {
  expect(planRemoval(rotationOf(signersOf(old, 'removed')))).toBeUndefined();
});

test('a CA that another role still trusts is dropped, but not retired', () => {
  const offer = { ...offerOf(next), peer: offerOf(next, old).peer };
  expect(removalOf(rotationOf(OLD_CLIENTS, {}, offer))).toEqual([]);
});

test('with pinIssuer, a root that only clients keep does not stay active', () => {
  const offer = { ...offerOf(next), client: offerOf(next, old).client };
  const pinned = { pinIssuer: true };
  expect(removalOf(rotationOf(OLD_CLIENTS, pinned, offer))).toEqual([]);
  expect(planRemoval(rotationOf(OLD_CLIENTS, {}, offer))).toBeUndefined();
  expect(
    planRemoval(rotationOf(signersOf(old, 'pending', { role: 'client' }), pinned, offer)),
  ).toBeUndefined();
  expect(planRemoval(rotationOf([], pinned))).toBeUndefined();
});

test('only a CA that has signed client certificates is announced', () => {
  expect(recordedBy(planRemoval(rotationOf(signersOf(old), { oldCaIdleMinutes: 60 })))).toEqual([
    'server active',
    'peer active',
    'client active report',
  ]);
  expect(planRemoval(rotationOf(signersOf(old, 'pending')))?.action.kind).toBe('end-rotation');
});

test('a changed announcement needs no second grace period', () => {
  const step = planRemoval(
    rotationOf(signersOf(old, 'active', { role: 'client', clients: 'report' })),
  );
  expect(recordedBy(step)).toEqual(['client active reconnect']);
  expect(step).not.toHaveProperty('notBefore');
});

test('a rollback cancels the announcement of the returning CA only', () => {
  const announced = [old, builtIn].flatMap((ca) =>
    signersOf(ca, 'active', { role: 'client', clients: 'report' }),
  );
  expect(recordedBy(planReturn(rotationOf(announced, {}, offerOf(old))))).toEqual([
    'client active',
    'client active report',
  ]);
});

test('an annotation reinstates one retired CA, however it is listed', () => {
  const trust = {
    ...trustOf(signersOf(next), signersOf(old, 'removed')),
    retiredCas: [...marksOf(old.ca), fingerprintOf(old.ca), ...marksOf(builtIn.ca)],
  };
  const planFor = ({ ca } = old) =>
    planRetired(inputOf({ trust, reinstated: idOf(ca).slice(0, 8) }), [old.ca]);
  expect(planFor(builtIn).kind).toBe('fail');
  expect(planFor(old)).toMatchObject({
    kind: 'reinstate',
    trust: { signers: signersOf(next), retiredCas: marksOf(builtIn.ca), reinstatements: 1 },
  });
});

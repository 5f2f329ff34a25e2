// What the planner does when neither ConfigMap has a policy.
import { expect, test } from 'vitest';
import { idOf } from './certificates.ts';
import { plan } from './plan.ts';
import type { Observed } from './step.ts';
import { NO_LEAVES, inputOf, leavesOf, newCa, signersOf, trustOf } from './testing/inputs.ts';
import { ISSUER_SETTINGS } from './testing/issuers.ts';

const [ca, next] = [await newCa('CN=CA'), await newCa('CN=next')];
const leaves = await leavesOf(ca);
const trust = trustOf(signersOf(ca));

test.each<[string, string, Partial<Observed>]>([
  ['a cluster with certificates', 'both', { leaves }],
  ['a cluster without certificates', 'plain', {}],
  ['certificates without a cluster', 'plain', { leaves, hasRecord: false }],
])('in plain mode, %s starts with "accept %s"', (_, accept, observed) => {
  expect(plan(inputOf({ ...observed, policy: undefined }, { mode: 'plain' })).action).toEqual({
    kind: 'set-policy',
    from: undefined,
    policy: { accept, advertise: 'http' },
  });
});

test('members with valid certificates get their policy before anything else', () => {
  expect(plan(inputOf({ leaves, trust, policy: undefined })).action.kind).toBe('set-policy');
});

test('a step that changes the trust waits for the policy', async () => {
  const retired = trustOf(signersOf(next, 'removed'));
  const sources = await leavesOf(next);
  const reinstated = idOf(next.ca).slice(0, 8);
  const observed = { sources, leaves: NO_LEAVES, trust: retired, reinstated };
  const kindOf = (more: Partial<Observed>) =>
    plan(inputOf({ ...observed, ...more }, ISSUER_SETTINGS.provided)).action.kind;
  expect([kindOf({}), kindOf({ policy: undefined })]).toEqual(['reinstate', 'set-policy']);
});

test("the user's certificates get a policy even if they lack a name", () => {
  const input = inputOf(
    { sources: leaves, leaves, trust, policy: undefined },
    ISSUER_SETTINGS.provided,
  );
  expect(plan({ ...input, kit: { ...input.kit, name: 'renamed' } }).action.kind).toBe('set-policy');
});

import { expect, test } from 'vitest';
import type { KitTls } from '../../cluster-config/index.ts';
import { byRole } from '../names.ts';
import { plan } from '../plan.ts';
import type { Observed } from '../step.ts';
import {
  NOW,
  inputOf,
  leavesOf,
  newCa,
  newIntermediate,
  offerOf,
  pemOf,
  signersOf,
  trustOf,
} from '../testing/inputs.ts';
import { ISSUER_SETTINGS } from '../testing/issuers.ts';
import { alsoTrustedWith, casOf, suppliedOffer, withoutRejected } from './supplied.ts';

const [root, other] = [await newCa('CN=root'), await newCa('CN=other')];
const issuing = await newIntermediate(root);
const sources = await leavesOf(issuing, [root]);

test.each<[string, string, string, Partial<Observed>, Partial<KitTls>]>([
  ['the root in ca.crt', 'CN=root', pemOf(root), {}, {}],
  ['the trust bundle, without a ca.crt', 'CN=root', '', { trustBundle: pemOf(root) }, {}],
  [
    'ca.crt, and not the bundle above it',
    'CN=Issuing CA',
    pemOf(issuing),
    { trustBundle: pemOf(root) },
    {},
  ],
  ['a pinned issuer', 'CN=Issuing CA', pemOf(root), {}, { pinIssuer: true }],
  [
    'an issuer that was pinned',
    'CN=Issuing CA,CN=root',
    pemOf(root),
    { trust: trustOf(signersOf(issuing)) },
    {},
  ],
])('members trust %s', (_, subjects, bundle, given, tls) => {
  const { kit, observed } = inputOf(given, tls);
  const cas = casOf(kit, { ...sources.peer, bundle }, observed, NOW);
  expect(cas.map(({ subject }) => subject).join()).toBe(subjects);
});

test('with pinIssuer, only clients keep the root', () => {
  const countsOf = (pinIssuer: boolean) =>
    byRole((role) => alsoTrustedWith(inputOf({}, { pinIssuer }).kit, role, sources[role]).length);
  expect(countsOf(true)).toEqual({ server: 0, peer: 0, client: 1 });
  expect(countsOf(false)).toEqual({ server: 1, peer: 1, client: 1 });
});

test('a source is copied if its certificate or its key differs', () => {
  const renewalOf = (change: object) => {
    const peer = { ...sources.peer, pair: { ...sources.peer.pair, ...change } };
    return suppliedOffer(inputOf({ sources, leaves: { ...sources, peer } })).peer.renewal?.leaf;
  };
  const copy = { pair: sources.peer.pair };
  expect([{}, { key: '' }, { certificate: '' }].map(renewalOf)).toEqual([undefined, copy, copy]);
});

test('a rejected source leaves its own role as it is, and fails a first installation', () => {
  const leaves = { ...sources, peer: { ...sources.peer, bundle: pemOf(issuing, root) } };
  const offerAfter = (isFirst: boolean) => {
    const rejections = [{ role: 'peer', message: 'it lacks a name', isFirst }] as const;
    const input = inputOf({ leaves, trust: trustOf(signersOf(issuing)) }, ISSUER_SETTINGS.provided);
    const offer = withoutRejected({ ...input, rejections }, offerOf(other));
    return 'kind' in offer
      ? offer
      : byRole((role) => offer[role].cas.map(({ subject }) => subject).join());
  };
  expect(offerAfter(false)).toEqual({
    server: 'CN=other',
    peer: 'CN=Issuing CA',
    client: 'CN=other',
  });
  expect(offerAfter(true)).toEqual({
    kind: 'fail',
    message: 'tls.issuer is provided, but it lacks a name',
  });
});

test('a missing source is named', () => {
  const input = inputOf({ sources: { ...sources, peer: undefined } }, ISSUER_SETTINGS.provided);
  expect(plan(input).action).toEqual({
    kind: 'fail',
    message: 'tls.issuer is provided, but Secret my-peer does not exist',
  });
});

test('without the names of the sources, TLS is turned off only with valid certificates', () => {
  const actionFor = (observed: Partial<Observed>) =>
    plan(inputOf(observed, { issuer: 'provided', mode: 'plain' })).action;
  expect(actionFor({ leaves: sources }).kind).toBe('set-policy');
  expect(actionFor({})).toMatchObject({
    kind: 'fail',
    message: expect.stringContaining('binnacle-peer-tls does not exist'),
  });
});

test('a configured trust bundle must have a certificate', () => {
  const trustBundle = { kind: 'ConfigMap', name: 'company', key: 'ca.crt' } as const;
  const actionFor = (text: string) => plan(inputOf({ trustBundle: text }, { trustBundle })).action;
  expect(actionFor('nonsense')).toMatchObject({
    kind: 'fail',
    message: expect.stringContaining('ConfigMap company'),
  });
  expect(actionFor(pemOf(root)).kind).toBe('create-authority');
});

test('the plan does not deploy a rejected source', () => {
  const rejections = [{ role: 'peer', message: 'it lacks a name', isFirst: true }] as const;
  const input = inputOf({ sources }, ISSUER_SETTINGS.provided);
  expect([plan(input).action.kind, plan({ ...input, rejections }).action.kind]).toEqual([
    'record-ca',
    'fail',
  ]);
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  NO_CLIENT_STATE,
  parseClientState,
  writeClientState,
} from '../../../store/server-flags/client-state.ts';
import { testClient } from '../../cluster-config/testing/kit.ts';
import { assignUsers } from './accounts.ts';

/** Generation 0 removes the client. */
test.each([
  [undefined, [1, 2, 1, 2, 0, 1], 'shop, shop.2, shop.2, shop.3, , shop.4'],
  [['shop.3'], [1, 2, 1, 2, 0, 1], 'shop, shop.2, shop.2, shop.3, , shop.4'],
  // Only an increase that may be a retry waits for the successor's certificate.
  [[], [1, 2, 1, 2, 3, 0, 1], 'shop, shop.2, shop.2, shop.2 shop.3, shop.3, , shop.4'],
])(
  'every increase revokes, and no user returns (issued: %j)',
  (issuedUsers, generations, expected) => {
    let { ledger } = NO_CLIENT_STATE;
    const seen = generations.map((credentialGeneration) => {
      const clients =
        credentialGeneration === 0 ? [] : [testClient({ name: 'shop', credentialGeneration })];
      const declaration = { clients, ...(issuedUsers && { issuedUsers }) };
      const result = assignUsers(ledger, declaration);
      ledger = result.ledger;
      expect(assignUsers(ledger, declaration)).toEqual(result);
      expect(result.problems.length).toBe(result.successors.size);
      return [...result.users.values(), ...result.successors.values()].join(' ');
    });
    expect(seen.join(', ')).toBe(expected);
  },
);

test('a state needs a ledger or credentials', () => {
  const state = parseClientState('{"ledger":{"shop":2},"applied":"a","users":{}}');
  expect([...state.ledger]).toEqual([['shop', 2]]);
  expect(parseClientState('{"applied":"a","serial":4,"users":{}}')).toEqual(NO_CLIENT_STATE);
});

test('a state without a ledger is read, and its credentials are written for a rollback', () => {
  const credentials = {
    shop: { serial: 3, generation: 2, isRemoved: false },
    web: { serial: 1, generation: 1, isRemoved: true },
  };
  const state = parseClientState(
    JSON.stringify({ credentials, applied: '', users: { shop: 'shop.3' } }),
  );
  const clients = [
    testClient({ name: 'shop', credentialGeneration: 2 }),
    testClient({ name: 'web' }),
  ];
  const { ledger, users } = assignUsers(state.ledger, { clients });
  expect([...users.values()]).toEqual(['shop.3', 'web.2']);
  expect(JSON.parse(writeClientState({ ...state, ledger }))).toMatchObject({
    credentials: { ...credentials, web: { serial: 2, generation: 1, isRemoved: false } },
  });
});

test('a damaged state is read as one that can be written and read again', async () => {
  const field = fc.oneof(fc.jsonValue(), fc.constant({}));
  const stored = fc.record(
    { ledger: field, credentials: field, users: field, report: field },
    { requiredKeys: [] },
  );
  await fc.assert(
    fc.property(stored, (value) => {
      const text = writeClientState(parseClientState(JSON.stringify(value)));
      expect(writeClientState(parseClientState(text))).toBe(text);
    }),
  );
});

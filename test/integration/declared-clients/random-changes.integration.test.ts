// Random configurations, manual changes and interrupted runs, against a real member.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import type { KitClient } from '../../../node/src/operations/kubernetes/index.ts';
import type { Ledger } from '../../../node/src/store/server-flags/client-state.ts';
import { accountOf, assignUsers } from '../../../node/src/operations/reconcile/clients/accounts.ts';
import { Ownership } from '../../../node/src/operations/reconcile/clients/ownership.ts';
import { grantOf, type Grant } from '../../../node/src/operations/reconcile/clients/permissions.ts';
import { changeRole, grantsOf } from '../../../node/src/operations/reconcile/clients/store.ts';
import { syncAccounts } from '../../../node/src/operations/reconcile/clients/sync-accounts.ts';
import { testClient } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import {
  anyPermission,
  declaredPermissions,
  rightsOf,
} from '../../../node/src/operations/reconcile/testing/permissions.ts';
import { TestServer } from '../../../node/src/tools/testing/index.ts';

/** Set BINNACLE_SIMULATION_RUNS=200 for more. */
const RUNS = Number(process.env['BINNACLE_SIMULATION_RUNS'] ?? 10);
const LIMITS = '_binnacle/limits/';
/** A user, role and limit that were created by hand. A declared client may have the same name. */
const MANUAL = 'manual';

const name = fc.constantFrom('shop', 'web', 'shop', 'web', MANUAL);
const configuration = fc.uniqueArray(
  fc
    .record({
      name,
      permissions: declaredPermissions,
      credentialGeneration: fc.constantFrom(1, 1, 1, 2),
      limits: fc.constantFrom({}, { watchers: 5 }, { requestsPerSecond: 200, watchers: 7 }),
      compacts: fc.boolean(),
    })
    .map(testClient),
  { selector: (client) => client.name, maxLength: 3 },
);

type Meddling = (root: Client, user: string, role: string, grant: Grant) => Promise<unknown>;

const MEDDLING: Record<string, Meddling> = {
  grant: (root, _, role, grant) => changeRole(root, role, { kind: 'grant', grant }),
  revoke: async (root, _, role) =>
    changeRole(root, role, { kind: 'revoke', grant: (await grantsOf(root, role))[0]! }),
  deleteRole: (root, _, role) => root.auth.deleteRole(role),
  deleteUser: (root, user) => root.auth.deleteUser(user),
  grantRoot: (root, user) => root.auth.grantRole(user, 'root'),
  grantManual: (root, user) => root.auth.grantRole(user, MANUAL),
  revokeRole: (root, user, role) => root.auth.revokeRole(user, role),
  setLimit: async (root, user) => {
    const key = `${LIMITS}user/${user}`;
    if ((await root.get(key))?.text().includes('watchers')) await root.put(key, '{"watchers":99}');
  },
  disable: (root) => root.auth.disable(),
};

const round = fc.record({
  clients: configuration,
  manual: fc.array(
    fc.tuple(fc.constantFrom(...Object.keys(MEDDLING)), fc.nat(2), anyPermission.map(grantOf)),
    { maxLength: 2 },
  ),
  /** How many writes each interrupted run completes. */
  interruptions: fc.array(fc.nat(12), { maxLength: 2 }),
  /** Otherwise the next configuration arrives first. */
  completes: fc.boolean(),
});

class Interrupted extends Error {}

/** What each user may do when authentication is enabled. */
async function accessIn(root: Client): Promise<Map<string, string[]>> {
  const users = (await root.auth.users()).filter((user) => user !== 'root');
  const entries = users.map(async (user) => {
    const grants = (await root.auth.rolesOf(user)).map((role) =>
      role === 'root' ? Promise.resolve([EVERYTHING]) : grantsOf(root, role),
    );
    return [user, rightsOf((await Promise.all(grants)).flat())] as const;
  });
  return new Map(await Promise.all(entries));
}

const EVERYTHING: Grant = { access: 'readwrite', key: '\0', rangeEnd: '\0' };
const WRITE = /^(put|delete|add|grant|revoke|change|enable)/;

/** Calls `after` when each write of `target` has completed. */
function observed<T extends object>(target: T, after: () => Promise<void>): T {
  return new Proxy(target, {
    get(_, key) {
      const value: unknown = Reflect.get(target, key);
      if (typeof value !== 'function') return observed(value as object, after);
      return async (...args: unknown[]) => {
        const result: unknown = await value.apply(target, args);
        if (WRITE.test(String(key))) await after();
        return result;
      };
    },
  });
}

class Scenario {
  readonly root: Client;
  ledger: Ledger = new Map();
  clients: readonly KitClient[] = [];
  /** Users whose credentials were revoked. */
  readonly retired = new Set<string>();

  constructor(root: Client) {
    this.root = root;
  }

  get accounts() {
    return [...assignUsers(this.ledger, this).users].map(([client, user]) =>
      accountOf(client, user, 'seed'),
    );
  }

  get working() {
    return this.accounts.filter(({ client }) => client !== MANUAL);
  }

  get declared(): Map<string, string[]> {
    return new Map(
      this.working.map(({ user, roles }) => [user, rightsOf([...roles.values()].flat())]),
    );
  }

  configure(clients: readonly KitClient[]): void {
    const before = this.working.map(({ user }) => user);
    [this.clients, this.ledger] = [clients, assignUsers(this.ledger, { clients }).ledger];
    for (const user of this.declared.keys()) expect(this.retired).not.toContain(user);
    for (const user of before) if (!this.declared.has(user)) this.retired.add(user);
  }

  /** @returns the changes */
  async run(writesLeft = Infinity): Promise<string[]> {
    const before = await accessIn(this.root);
    const after = this.declared;
    const check = async (): Promise<void> => {
      for (const [user, rights] of await accessIn(this.root)) {
        const isWithin = (limit: string[] = []) => rights.every((right) => limit.includes(right));
        expect(isWithin(before.get(user)) || isWithin(after.get(user)), user).toBe(true);
      }
      if (writesLeft-- <= 0) throw new Interrupted();
    };
    const changes: string[] = [];
    const problems = await syncAccounts({
      client: observed(this.root, check),
      owned: await Ownership.read(observed(this.root, check)),
      ledger: this.ledger,
      hasClients: this.clients.length > 0,
      accounts: this.accounts,
      admin: 'root',
      rootPassword: 'secret',
      onChange: (change) => changes.push(change),
    });
    expect([...problems.keys()]).toEqual(
      this.clients.flatMap((one) => one.name.match(MANUAL) ?? []),
    );
    return changes;
  }

  async expectDeclared(): Promise<void> {
    const { root, working } = this;
    expect(await accessIn(root)).toEqual(new Map([...this.declared, [MANUAL, ['read z']]]));
    const roles = new Map(working.flatMap((account) => [...account.roles]));
    for (const [role, grants] of roles)
      expect(new Set(await grantsOf(root, role))).toEqual(new Set(grants));
    const others = (await root.auth.roles()).filter((role) => !roles.has(role));
    expect(others.filter((role) => role !== 'binnacle-managed')).toEqual([MANUAL]);
    const { kvs } = await root.range(LIMITS, { prefix: true });
    const limits = working
      .flatMap((account) => [...account.limits])
      .filter(([, value]) => 'watchers' in value);
    expect(
      new Map(
        kvs.map((kv) => [kv.keyText().slice(LIMITS.length), JSON.parse(kv.text()) as unknown]),
      ),
    ).toEqual(new Map([...limits, [`user/${MANUAL}`, { watchers: 1 }]]));
    if (this.clients.length > 0) expect((await root.auth.status()).enabled).toBe(true);
    expect(await this.run()).toEqual([]);
  }
}

async function createManual(root: Client): Promise<void> {
  await root.auth.addUser(MANUAL);
  await root.auth.addRole(MANUAL);
  await root.auth.grantPermission(MANUAL, 'read', 'z');
  await root.auth.grantRole(MANUAL, MANUAL);
  await root.put(`${LIMITS}user/${MANUAL}`, '{"watchers":1}');
}

test('the store ends up as declared, and no client ever has more than its old or its new access', async () => {
  const property = fc.property(fc.array(round, { minLength: 3, maxLength: 5 }), async (rounds) => {
    await using server = await TestServer.start();
    using root = new Client({ endpoints: [server.endpoint], user: 'root', password: 'secret' });
    await createManual(root);
    const scenario = new Scenario(root);
    for (const { clients, manual, interruptions, completes } of rounds) {
      const existing = await root.auth.users();
      for (const [kind, index, grant] of manual) {
        const account = scenario.working.filter(({ user }) => existing.includes(user))[index];
        // An earlier change may have removed what this one needs.
        if (account)
          await MEDDLING[kind]!(root, account.user, account.client, grant).catch(() => {});
      }
      scenario.configure(clients);
      for (const writes of interruptions)
        await scenario.run(writes).catch((error: unknown) => {
          if (!(error instanceof Interrupted)) throw error;
        });
      if (!completes) continue;
      await scenario.run();
      await scenario.expectDeclared();
    }
    await scenario.run();
    await scenario.expectDeclared();
  });
  await fc.assert(property, { numRuns: RUNS, endOnFailure: true });
}, 600_000);

// What the store must contain for each declared client, and which user each client currently has.
import { createHash, createHmac } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import {
  PREFIX_LIMITS,
  RATE_LIMITS,
  type KitClient,
  type KitLimits,
} from '../../kubernetes/index.ts';
import {
  REPORT_INTERVAL_MS,
  REVOKED,
  clientUser,
  mergeLedgers,
  splitClientUser,
  type ClientState,
  type Ledger,
} from '../../../store/server-flags/client-state.ts';
import { grantOf, type Grant } from './permissions.ts';

/** Members allow compaction to users with this role (auth/identity.ts). */
const COMPACTION_ROLE = 'binnacle-compaction';
/** API servers coordinate their compactions through this key, which is outside their prefixes. */
const COMPACTION_GRANT = grantOf({ access: 'readwrite', key: 'compact_rev_key' });

export interface Account {
  /** The client's name in the configuration. */
  readonly client: string;
  readonly user: string;
  readonly password: string;
  /** Permissions by role. */
  readonly roles: ReadonlyMap<string, readonly Grant[]>;
  /** By subject, such as `user/shop`. */
  readonly limits: ReadonlyMap<string, KitLimits>;
}

export interface Declaration {
  readonly clients: readonly KitClient[];
  /** If certificates take time to be issued: the users that have one. */
  readonly issuedUsers?: readonly string[];
}

export interface Assignment {
  readonly ledger: Ledger;
  /** A client whose only certificate is revoked has no user. */
  readonly users: ReadonlyMap<KitClient, string>;
  /** The users that replace those in `users` once they have a certificate. */
  readonly successors: ReadonlyMap<KitClient, string>;
  readonly problems: readonly Problem[];
}

export interface Problem {
  /** The client that has the problem. Undefined if the problem affects all clients. */
  readonly client?: string;
  readonly message: string;
  /** The client has no working credentials. */
  readonly isLockedOut?: boolean;
}

/** Formats a problem, starting with the path of its setting. */
export const problemText = ({ client, message }: Problem): string =>
  `clients${client === undefined ? '' : `.${client}`}: ${message}`;

/**
 * Gives a client a new user when its generation rises, or when it is declared again after its
 * removal, and revokes every user that no client has.
 */
export function assignUsers(ledger: Ledger, { clients, issuedUsers }: Declaration): Assignment {
  const after = new Map([...ledger.keys()].map((user) => [user, REVOKED]));
  const users = new Map<KitClient, string>();
  const successors = new Map<KitClient, string>();
  const problems: Problem[] = [];
  const known = [...ledger.keys()].map(splitClientUser);
  for (const client of clients) {
    const { name, commonName, credentialGeneration: generation } = client;
    const newest = Math.max(
      0,
      ...known.flatMap((user) => (user.client === name ? user.serial : [])),
    );
    const current = clientUser(name, newest);
    const lowest = ledger.get(current) ?? REVOKED;
    const serial = lowest >= generation ? newest : Math.max(newest + 1, generation);
    const user = commonName || clientUser(name, serial);
    if (ledger.get(user) === REVOKED) {
      problems.push({
        client: name,
        isLockedOut: true,
        message: `it has no working certificate, because those of ${user} were revoked; issue one with another common name, and set commonName to it`,
      });
      continue;
    }
    // A generation that was used before may be a retried upgrade, which must not lock the client
    // out.
    const isRepeated = lowest !== REVOKED && lowest < generation && generation <= newest;
    if (isRepeated && issuedUsers?.includes(user) === false) {
      problems.push({
        client: name,
        message: `${current} stays valid until cert-manager has issued a certificate for ${user}. Check "kubectl describe certificates"`,
      });
      successors.set(client, user);
      users.set(client, current);
      after.set(current, lowest);
      continue;
    }
    users.set(client, user);
    after.set(user, generation);
  }
  return { ledger: mergeLedgers(after), users, successors, problems };
}

export function withReport(
  state: ClientState,
  declared: readonly KitClient[],
  problems: readonly Problem[],
  nowMs: number,
): ClientState {
  const clients = declared.map(({ name }) => {
    const own = problems.find(({ client = name }) => client === name);
    return { name, problem: own?.message ?? '' };
  });
  const isRecent = Math.abs(nowMs - (state.report?.checkedAtMs ?? 0)) < REPORT_INTERVAL_MS;
  if (isRecent && isDeepStrictEqual(clients, state.report?.clients)) return state;
  return { ...state, report: { checkedAtMs: nowMs, clients } };
}

/** Passwords are derived, so that concurrent and interrupted runs agree on them. */
export const passwordOf = (seed: string, user: string): string =>
  createHmac('sha256', seed).update(user).digest('hex').slice(0, 40);

export function accountOf(client: KitClient, user: string, seed: string): Account {
  const { name, permissions, limits } = client;
  const roles = new Map([[name, permissions.map(grantOf)]]);
  if (client.compacts) roles.set(COMPACTION_ROLE, [COMPACTION_GRANT]);
  const subjects = new Map([[`user/${user}`, only(limits, RATE_LIMITS)]]);
  for (const { prefix, access } of permissions)
    if (prefix !== undefined && access !== 'read')
      subjects.set(`prefix/${prefix}`, only(limits, PREFIX_LIMITS));
  return { client: name, user, password: passwordOf(seed, user), roles, limits: subjects };
}

const only = (limits: KitLimits, names: readonly string[]): KitLimits =>
  Object.fromEntries(Object.entries(limits).filter(([name]) => names.includes(name)));

export function digestOf(accounts: readonly Account[]): string {
  const parts = accounts.map(({ user, roles, limits }) => [user, [...roles], [...limits]]);
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 16);
}

// Keeps a store's accounts in sync over many passes, and tells configuration changes from drift.
import { isEtcdError } from '../../../foundation/base/index.ts';
import { Client, type ClientOptions } from '../../../foundation/client/index.ts';
import { mergeLedgers, type ClientState } from '../../../store/server-flags/client-state.ts';
import {
  accountOf,
  assignUsers,
  digestOf,
  type Account,
  type Declaration,
  type Problem,
} from './accounts.ts';
import { passwordProblem, promotionOf, undeclaredProblem, undeclaredUsers } from './inheritance.ts';
import { Ownership } from './ownership.ts';
import { LIMITS_PREFIX } from './store.ts';
import { syncAccounts, type SyncOptions } from './sync-accounts.ts';

export interface KeeperPass
  extends Declaration, Pick<SyncOptions, 'admin' | 'rootPassword' | 'checkAdmin' | 'beforeChange'> {
  /** The connection must authenticate as an administrator. */
  readonly connection: ClientOptions;
  readonly state: ClientState;
  readonly seed: string;
  /** Where the seed is stored, for messages. */
  readonly seedPlace: string;
  /** Called once if anything was changed, even if the pass then failed. */
  readonly report: (changes: readonly string[], isDrift: boolean) => Promise<void> | void;
}

export interface KeeperResult {
  readonly state: ClientState;
  readonly problems: readonly Problem[];
}

export class AccountKeeper {
  private open: { readonly key: string; readonly client: Client } | undefined;
  /**
   * The last pass that found nothing to change. Reading users goes through Raft, so a pass is not
   * repeated while its version is the same.
   */
  private verified: { readonly version: string; readonly result: KeeperResult } | undefined;

  private last: KeeperPass | undefined;

  /** @throws EtcdError, StatusError, SteppedDown; Error if authentication cannot be enabled */
  async sync(pass: KeeperPass): Promise<KeeperResult> {
    const client = this.connect(pass.connection);
    this.last = pass;
    const changes: string[] = [];
    let result: KeeperResult | undefined;
    try {
      const promotion = await promotionOf(client);
      const version = await versionOf(client, pass);
      if (version === this.verified?.version) return this.verified.result;
      result = await syncStore(client, pass, promotion, (change) => changes.push(change));
      this.verified = changes.length === 0 ? { version, result } : undefined;
      return result;
    } catch (error) {
      this.close();
      throw error;
    } finally {
      if (changes.length > 0)
        await pass.report(changes, pass.state.applied === result?.state.applied);
    }
  }

  /** Whether the store may differ from what the last pass has verified. Never rejects. */
  async hasDrifted(): Promise<boolean> {
    if (this.open === undefined || this.last === undefined) return false;
    const {
      open: { client },
      last,
    } = this;
    // A cluster that has stepped down would keep the reads waiting.
    const version = await promotionOf(client)
      .then(() => versionOf(client, last))
      .catch(() => '');
    return version !== this.verified?.version;
  }

  close(): void {
    this.open?.client.close();
    this.open = undefined;
  }

  private connect(connection: ClientOptions): Client {
    const key = JSON.stringify(connection);
    if (this.open?.key !== key) {
      this.close();
      this.open = { key, client: new Client(connection) };
    }
    return this.open.client;
  }
}

async function syncStore(
  client: Client,
  pass: KeeperPass,
  promotion: string | undefined,
  onChange: SyncOptions['onChange'],
): Promise<KeeperResult> {
  const owned = await Ownership.read(client);
  // Either copy of the ledger may have been lost or rolled back, so both are combined.
  const merged = mergeLedgers(pass.state.ledger, owned.ledger);
  const isInherited = promotion !== undefined && !owned.has('promotion', promotion);
  const kept = isInherited ? await undeclaredUsers(client, owned, merged, pass.clients) : [];
  const differences = kept.map(undeclaredProblem);
  const { ledger, users, problems } = assignUsers(
    new Map([...merged].filter(([user]) => !kept.includes(user))),
    pass,
  );
  const accounts = [...users].map(([declared, user]) => accountOf(declared, user, pass.seed));
  const failed = await syncAccounts({
    ...pass,
    client,
    owned,
    accounts,
    ledger,
    onChange,
    kept,
    mayResetPassword: (account) => {
      if (isInherited) differences.push(passwordProblem(account, pass.seedPlace));
      return !isInherited;
    },
    hasClients: pass.clients.length > 0,
    isOutdated: owned.serial < pass.state.serial,
    onApplied: (applied) => {
      const changes = digestOf(applied) === pass.state.applied ? 0 : 1;
      return owned.setSerial(Math.max(pass.state.serial, owned.serial, 1) + changes);
    },
    canLogIn: (account) => canLogIn(pass.connection, account),
  });
  if (isInherited && differences.length === 0) await owned.setPromotion(promotion);
  const working = accounts.filter((account) => !failed.has(account.client));
  return {
    state: {
      ledger,
      applied: digestOf(working),
      serial: owned.serial,
      users: Object.fromEntries(working.map((account) => [account.client, account.user])),
    },
    problems: [
      ...problems,
      ...differences,
      ...[...failed].map(([name, message]) => ({ client: name, message })),
    ],
  };
}

/**
 * Changes whenever the store's users, roles or limits do, or the wanted ones. A restore changes the
 * cluster ID.
 */
async function versionOf(client: Client, pass: KeeperPass): Promise<string> {
  const { enabled, authRevision } = await client.auth.status();
  const { header, kvs } = await client.range(LIMITS_PREFIX, { prefix: true, keysOnly: true });
  const limits = kvs.map((kv) => kv.modRevision);
  const wanted = [pass.clients, pass.issuedUsers, pass.seed, [...pass.state.ledger]];
  return [
    header.clusterId,
    enabled,
    authRevision,
    pass.state.serial,
    limits,
    JSON.stringify(wanted),
  ].join(' ');
}

async function canLogIn(connection: ClientOptions, { user, password }: Account): Promise<boolean> {
  using client = new Client({ ...connection, user, password });
  try {
    await client.auth.rolesOf(user);
    return true;
  } catch (error) {
    const hasNone = error instanceof Error && error.message.includes('no password user');
    if (hasNone || isEtcdError(error, 'AuthFailed')) return false;
    throw error;
  }
}

// `clients` for a local cluster: the same users, roles and limits as on Kubernetes, with files
// instead of Secrets.
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { isEtcdError, messageOf } from '../../foundation/base/index.ts';
import type { KitClient } from '../../operations/kubernetes/index.ts';
import {
  awaitingFirstPass,
  readClientState,
  writeClientState,
  type ClientState,
} from '../../store/server-flags/client-state.ts';
import {
  AccountKeeper,
  SteppedDown,
  accountOf,
  assignUsers,
  passwordOf,
  problemText,
  withReport,
} from '../../operations/reconcile/index.ts';
import {
  clientWarnings,
  kitClientsOf,
  type ClusterConfig,
} from '../../operations/cluster-config/index.ts';
import { removeOthers, writeClientFiles } from './client-files.ts';
import { PRIVATE_MODE, readIfThere, writeAtomically, writeChanged } from './files.ts';
import { accessTo, clientOptionsOf } from './member-flags.ts';
import type { Notices } from './notices.ts';
import type { Paths } from './paths.ts';
import type { ClusterState } from './state.ts';

const INTERVAL_MS = 10_000;
const RETRY_MS = 2_000;
const ROOT = 'root';
const LOGIN_ADVICE =
  "Put an administrator's user name and password in .binnacle/login/username and password";

export class LocalClients {
  private readonly paths: Paths;
  private readonly notices: Notices;
  private readonly onLogin: () => void;
  private password: string | undefined;
  private readonly keeper = new AccountKeeper();
  private config: ClusterConfig | undefined;
  private synced: ClusterConfig | undefined;
  private running: Promise<void> | undefined;
  private nextMs = 0;
  private shown = '';
  private isStopped = false;
  private isStandby = false;

  /** @param onLogin called when the login for the cluster's own tools has changed */
  constructor(paths: Paths, notices: Notices, onLogin: () => void) {
    this.onLogin = onLogin;
    this.paths = paths;
    this.notices = notices;
  }

  /** Call before the members start, so that they admit nobody else until the first pass. */
  closeUntilFirstPass(config: ClusterConfig, cluster: ClusterState): void {
    if (kitClientsOf(config).length === 0) return;
    ensurePasswords(this.paths, cluster);
    this.onLogin();
    this.save(awaitingFirstPass(readClientState(this.paths.root), ROOT));
  }

  /** Starts a pass if the configuration has changed or one is due. Never rejects. */
  poll(config: ClusterConfig, cluster: ClusterState, isStandby = false): Promise<void> {
    if (this.running !== undefined) return this.running;
    if (isStandby !== this.isStandby) {
      this.synced = undefined;
      this.refresh();
    }
    this.isStandby = isStandby;
    if (config === this.config && Date.now() < this.nextMs) return Promise.resolve();
    if (config !== this.config) for (const text of clientWarnings(config)) this.notices.warn(text);
    this.config = config;
    this.running = this.sync(config, cluster)
      .then(
        (problems) => this.finish(problems.join('\n'), INTERVAL_MS),
        (error: unknown) => this.finish(`clients: ${explain(error)}; retrying`, RETRY_MS),
      )
      .finally(() => (this.running = undefined));
    return this.running;
  }

  /** Makes the next poll start a pass. */
  refresh(): void {
    this.nextMs = 0;
  }

  /** Why the clients do not match the configuration yet, or ''. */
  pending(config: ClusterConfig): string {
    return config === this.synced ? this.shown : 'updating the clients';
  }

  stop(): void {
    this.isStopped = true;
    this.keeper.close();
  }

  private finish(problem: string, pauseMs: number): void {
    if (problem !== '' && problem !== this.shown && !this.isStopped) this.notices.error(problem);
    this.synced = this.config;
    this.shown = problem;
    this.nextMs = Date.now() + pauseMs;
  }

  private async sync(config: ClusterConfig, cluster: ClusterState): Promise<readonly string[]> {
    const { paths } = this;
    // Local certificates always come from the cluster's own CA.
    const clients = kitClientsOf(config).map((client) => ({ ...client, commonName: '' }));
    const stored = readClientState(paths.root);
    const isInUse = clients.length + stored.ledger.size > 0 || fs.existsSync(paths.clientSeed);
    if (!isInUse || this.isStopped) return [];
    const state = { ...stored, ledger: assignUsers(stored.ledger, { clients }).ledger };
    this.save(state);
    if (this.isStandby) return this.awaitPromotion(config, cluster, clients, state);
    try {
      const result = await this.provide(config, cluster, clients, state);
      this.save(withReport({ ...state, ...result.state }, clients, result.problems, Date.now()));
      return result.problems.map(problemText);
    } catch (error) {
      if (error instanceof SteppedDown) return this.awaitPromotion(config, cluster, clients, state);
      if (!this.isStopped)
        this.save(withReport(state, clients, [{ message: explain(error) }], Date.now()));
      throw error;
    }
  }

  private async provide(
    config: ClusterConfig,
    cluster: ClusterState,
    clients: readonly KitClient[],
    state: ClientState,
  ) {
    const { paths, notices } = this;
    const seed = ensurePasswords(paths, cluster);
    const generated = passwordOf(seed, ROOT);
    const access = accessTo(paths, cluster);
    if (access.login?.password !== this.password) this.onLogin();
    this.password = access.login?.password;
    const { login = { user: ROOT, password: generated } } = access;
    const result = await this.keeper.sync({
      connection: clientOptionsOf(access),
      state,
      clients,
      seed,
      seedPlace: '.binnacle/clients.seed',
      admin: login.user,
      rootPassword: login.user === ROOT ? login.password : generated,
      checkAdmin: (isOwnRoot) => {
        if (cluster.tls === 'plain' && !isOwnRoot && login.password === generated)
          throw new Error(`cannot enable authentication without root's password. ${LOGIN_ADVICE}`);
      },
      report: (changes, isDrift) => {
        if (isDrift) notices.warn(`clients: corrected drift: ${changes.join('; ')}`);
        else notices.done(`clients: ${changes.join('; ')}`);
      },
    });
    await this.writeFiles(config, cluster, clients, new Map(Object.entries(result.state.users)));
    return result;
  }

  /** The other cluster manages the users. The credentials that were issued here are still renewed. */
  private async awaitPromotion(
    config: ClusterConfig,
    cluster: ClusterState,
    clients: readonly KitClient[],
    state: ClientState,
  ): Promise<string[]> {
    const issued = [...assignUsers(state.ledger, { clients }).users]
      .filter(([{ name }, user]) => state.users[name] === user)
      .map(([{ name }, user]) => [name, user] as const);
    await this.writeFiles(config, cluster, clients, new Map(issued));
    this.save(withReport(state, [], [], Date.now()));
    return [];
  }

  /** @param users by client */
  private async writeFiles(
    config: ClusterConfig,
    cluster: ClusterState,
    clients: readonly KitClient[],
    users: ReadonlyMap<string, string>,
  ): Promise<void> {
    const { paths } = this;
    for (const client of clients) {
      const user = users.get(client.name);
      if (user === undefined) continue;
      const account = accountOf(client, user, ensurePasswords(paths, cluster));
      await writeClientFiles({ client, account, paths, access: accessTo(paths, cluster), config });
    }
    removeOthers(paths.clients, [...users.keys()]);
  }

  private save(state: ClientState): void {
    writeChanged([[this.paths.clientState, `${writeClientState(state)}\n`, PRIVATE_MODE]]);
  }
}

/**
 * Creates the seed of generated passwords and, without TLS, the tools' login.
 * @returns the seed
 */
export function ensurePasswords(paths: Paths, { tls }: ClusterState): string {
  const seed = ensureFile(paths.clientSeed, randomBytes(32).toString('hex'));
  if (tls === 'plain') {
    fs.mkdirSync(paths.login, { recursive: true, mode: 0o700 });
    ensureFile(join(paths.login, 'username'), ROOT);
    ensureFile(join(paths.login, 'password'), passwordOf(seed, ROOT));
  }
  return seed;
}

/** @returns the file's contents */
function ensureFile(path: string, initial: string): string {
  const found = readIfThere(path);
  if (found === undefined) writeAtomically(path, initial, PRIVATE_MODE);
  return found ?? initial;
}

function explain(error: unknown): string {
  return isEtcdError(error, 'AuthFailed') ? `${error.message}. ${LOGIN_ADVICE}` : messageOf(error);
}

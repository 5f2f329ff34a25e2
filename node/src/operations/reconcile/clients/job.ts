// One pass over the declared clients on Kubernetes: first the store, then the Secrets. A
// certificate that was handed out before authentication is enabled would have access to everything.
import { isDeepStrictEqual } from 'node:util';
import { isEtcdError, messageOf } from '../../../foundation/base/index.ts';
import type { ClientOptions } from '../../../foundation/client/index.ts';
import type { KitFile } from '../../cluster-config/index.ts';
import {
  commonNameOf,
  isPlaceholder,
  observe,
  readPolicyMaps,
  type Policy,
  type StoredLeaf,
} from '../../rotation/index.ts';
import { kitConfigMap, recordConfigMap } from '../../kubernetes/object-names.ts';
import { newestKit } from '../configuration.ts';
import {
  CONFIG_MAPS,
  isKubernetesError,
  isStandby,
  parseRecord,
  type ConfigMap,
  type ApplyingApi,
} from '../../kubernetes/index.ts';
import {
  CLIENT_STATE_FILE,
  awaitingFirstPass,
  mergeLedgers,
  parseClientState,
  writeClientState,
  type ClientState,
} from '../../../store/server-flags/client-state.ts';
import { graceMs } from '../client-grace.ts';
import type { TaskDeps, TaskOptions } from '../task.ts';
import { accountOf, assignUsers, passwordOf, withReport, type Problem } from './accounts.ts';
import { declarationOf } from './cert-manager.ts';
import { SteppedDown } from './inheritance.ts';
import { AccountKeeper, type KeeperPass } from './keeper.ts';
import { ensureLogin, ensureSeed, loginSecret, seedSecret, type StoredLogin } from './passwords.ts';
import { endpointOf, usesPasswords } from './secret-contents.ts';
import { writeSecrets, type SecretsResult } from './secrets.ts';
import { ROOT } from './store.ts';

export interface ClientWorld extends Pick<TaskDeps, 'now' | 'print' | 'emitEvent'> {
  readonly api: ApplyingApi;
  readonly query?: TaskDeps['query'];
  /** Replaces the address of the client Service. */
  readonly endpoint?: string;
}

/** The pass must wait for something that happens without the operator. */
export class NotYet extends Error {
  /** Whether a deployment may finish regardless. */
  readonly isOpenEnded: boolean;

  constructor(until: string, isOpenEnded = false) {
    super(`waiting until ${until}`);
    this.isOpenEnded = isOpenEnded;
  }
}

/** The other cluster manages the users meanwhile, so no client has a problem. */
class NotPrimary extends NotYet {
  constructor(detail: string) {
    super(`this cluster is promoted${detail}`, true);
  }
}

interface Stored {
  /**
   * The policy's ConfigMaps, which the reconciler can still write after the last client is removed.
   */
  readonly maps: readonly ConfigMap[];
  readonly state: ClientState;
}

export class ClientJob {
  private readonly world: ClientWorld;
  private readonly mounted: KitFile;
  private readonly options: Pick<TaskOptions, 'clientGraceMs'>;
  private readonly keeper = new AccountKeeper();

  constructor(world: ClientWorld, mounted: KitFile, options: Pick<TaskOptions, 'clientGraceMs'>) {
    this.world = world;
    this.mounted = mounted;
    this.options = options;
  }

  /**
   * @returns the problems of individual clients
   * @throws NotYet, or the store's or API server's error
   */
  async sync(): Promise<Problem[]> {
    const { kit, ...stored } = await this.read();
    if (kit.clients === undefined && stored.state.ledger.size + stored.state.serial === 0)
      return [];
    const record = (problems: readonly Problem[], clients = kit.clients ?? []) =>
      this.update((state) => withReport(state, clients, problems, this.world.now().getTime()));
    const ofStore = await this.syncStore(kit, stored).catch(async (error: unknown) => {
      // Certificates are renewed even while the store is down.
      await this.syncSecrets();
      await record([{ message: messageOf(error) }], error instanceof NotPrimary ? [] : undefined);
      throw error;
    });
    const problems = [...ofStore, ...(await this.syncSecrets())];
    await record(problems);
    return problems;
  }

  /** A pass while the members are stopped. They start closed if a first client is declared. */
  async syncWhileStopped(): Promise<void> {
    const { api, now } = this.world;
    const { kit, state } = await this.read();
    if ((kit.clients ?? []).length > 0 && state.serial === 0) {
      await ensureLogin(api, kit, await ensureSeed(api, kit), undefined);
      const { leaves } = (await observe(api, kit, now())).observed;
      await this.update((latest) => awaitingFirstPass(latest, commonNameOf(leaves.client)));
    }
    await this.syncSecrets();
  }

  /**
   * Writes the Secrets of the clients whose users exist.
   * @returns the problems of individual clients
   */
  async syncSecrets(): Promise<Problem[]> {
    return (await this.writeSecrets()).problems;
  }

  /** Passes a step of a CA rotation on to the clients' Secrets. */
  async passOn(): Promise<SecretsResult> {
    try {
      return await this.writeSecrets();
    } catch (error) {
      // The clients' task writes the same Secrets.
      if (!isKubernetesError(error, 'Conflict')) throw error;
      return this.writeSecrets();
    }
  }

  private async writeSecrets(): Promise<SecretsResult> {
    const { api, now, print, emitEvent } = this.world;
    const { kit, state } = await this.read();
    if (kit.clients === undefined) return { written: [], problems: [], awaited: [], writtenMs: 0 };
    const seed = await ensureSeed(api, kit);
    const { users, successors } = assignUsers(state.ledger, await declarationOf(api, kit, now()));
    const targets = [...users]
      .filter(([client, user]) => state.users[client.name] === user)
      .map(([client, user]) => ({
        client,
        account: accountOf(client, user, seed),
        successor: successors.get(client),
      }));
    const result = await writeSecrets(this.world, kit, targets, now());
    for (const message of result.written) {
      print(message);
      await emitEvent({ reason: 'ClientSecretWritten', message });
    }
    return result;
  }

  hasDrifted(): Promise<boolean> {
    return this.keeper.hasDrifted();
  }

  close(): void {
    this.keeper.close();
  }

  /**
   * Reads the state before the configuration. In the other order, a state that another run had just
   * advanced could be set back to an older configuration.
   */
  private async read(): Promise<Stored & { kit: KitFile }> {
    const stored = await this.readState();
    const kit = await newestKit(this.world.api, this.mounted);
    // The configuration that this process started with may declare a client that was removed since.
    if (kit === undefined && (this.mounted.clients !== undefined || stored.state.ledger.size > 0))
      throw new Error(
        `ConfigMap ${kitConfigMap(this.mounted)} is missing; apply the configuration again`,
      );
    return { ...stored, kit: kit ?? this.mounted };
  }

  private async readState(): Promise<Stored> {
    const maps = [...(await readPolicyMaps(this.world.api, this.mounted)).values()].flatMap(
      (map) => map ?? [],
    );
    const texts = maps.flatMap((map) => map.data?.[CLIENT_STATE_FILE] ?? []);
    const ledger = mergeLedgers(...texts.map((text) => parseClientState(text).ledger));
    return { maps, state: { ...parseClientState(texts[0]), ledger } };
  }

  private async update(change: (state: ClientState) => Partial<ClientState>): Promise<void> {
    const { maps, state } = await this.readState();
    const changed = change(state);
    const text = writeClientState({
      ...state,
      ...changed,
      ledger: mergeLedgers(state.ledger, changed.ledger ?? []),
    });
    for (const map of maps.filter(({ data }) => data?.[CLIENT_STATE_FILE] !== text))
      await this.world.api.replace(CONFIG_MAPS, {
        ...map,
        data: { ...map.data, [CLIENT_STATE_FILE]: text },
      });
  }

  private async syncStore(kit: KitFile, { maps, state }: Stored): Promise<readonly Problem[]> {
    const { api, now } = this.world;
    // A revocation is recorded even while the store is down.
    const declaration = await declarationOf(api, kit, now());
    const { ledger } = assignUsers(state.ledger, declaration);
    await this.update(() => ({ ledger }));
    const seed = await ensureSeed(api, kit);
    const login = await ensureLogin(api, kit, seed, maps[0] && now());
    const { policy, leaves } = (await observe(api, kit, now())).observed;
    if (policy === undefined) throw new NotYet('the TLS policy exists');
    const admin = commonNameOf(leaves.client);
    if (admin !== state.admin) await this.update(() => ({ admin }));
    await this.checkBootstrapped(kit);
    const byPassword = usesPasswords(kit, policy);
    const result = await this.keeper
      .sync({
        connection: this.connection(kit, policy, leaves.client, byPassword ? login : undefined),
        ...declaration,
        state: { ...state, ledger },
        seed,
        seedPlace: `Secret ${seedSecret(kit)}`,
        admin: byPassword ? (login?.user ?? ROOT) : admin,
        rootPassword: login?.user === ROOT ? login.password : passwordOf(seed, ROOT),
        checkAdmin: (isOwnRoot) => {
          if (byPassword) this.checkLogin(kit, login, isOwnRoot ? '' : passwordOf(seed, ROOT));
        },
        beforeChange: () => this.checkCurrent(kit),
        report: this.report,
      })
      .catch((error: unknown) => {
        if (error instanceof SteppedDown) throw new NotPrimary(`: ${error.message}`);
        if (!isEtcdError(error, 'AuthFailed') && !isEtcdError(error, 'UserEmpty')) throw error;
        throw new Error(`cannot log in: ${error.message}. ${loginAdvice(kit)}`, { cause: error });
      });
    await this.update(() => result.state);
    return result.problems;
  }

  private async checkBootstrapped(kit: KitFile): Promise<void> {
    const place = { namespace: kit.namespace, name: recordConfigMap(kit) };
    const record = await this.world.api.find(CONFIG_MAPS, place);
    if (record === undefined) throw new NotYet('the cluster has started');
    if (showsStandby(record)) throw new NotPrimary('');
    if (isPlaceholder(record)) throw new NotYet('a backup is restored', true);
  }

  /** Another run may already have applied a newer configuration, which this one must not undo. */
  private async checkCurrent(kit: KitFile): Promise<void> {
    if (!isDeepStrictEqual((await newestKit(this.world.api, this.mounted))?.clients, kit.clients))
      throw new NotYet('the new configuration is read');
  }

  /** @param unusable a generated password that the existing root user does not have */
  private checkLogin(kit: KitFile, login: StoredLogin | undefined, unusable: string): void {
    if (login === undefined || login.password === unusable)
      throw new Error(`cannot enable authentication without root's password. ${loginAdvice(kit)}`);
    const loadedMs = (login.writtenAt?.getTime() ?? 0) + graceMs(kit, this.options);
    if (this.world.now().getTime() < loadedMs)
      throw new NotYet(`running pods have had time to load Secret ${loginSecret(kit)}`);
  }

  private connection(
    kit: KitFile,
    policy: Policy,
    root: StoredLeaf | undefined,
    login: StoredLogin | undefined,
  ): ClientOptions {
    const endpoints = [this.world.endpoint ?? endpointOf(kit, policy)];
    const user = login && { user: login.user, password: login.password };
    if (policy.advertise === 'http') return { endpoints, ...user };
    if (root === undefined) throw new NotYet(`Secret ${kit.tls.clientSecret} exists`);
    const { bundle, pair } = root;
    const pem = (text: string) => Buffer.from(text);
    const tls = { ca: pem(bundle), cert: pem(pair.certificate), key: pem(pair.key) };
    return { endpoints, tls, ...user };
  }

  private readonly report: KeeperPass['report'] = async (changes, isDrift) => {
    for (const change of changes) this.world.print(isDrift ? `drift: ${change}` : change);
    const reason = isDrift ? 'ClientDriftCorrected' : 'ClientsUpdated';
    await this.world.emitEvent({ reason, message: changes.join('; ') });
  };
}

function showsStandby(record: ConfigMap): boolean {
  try {
    return isStandby(parseRecord(record, ''));
  } catch {
    return false;
  }
}

const loginAdvice = (kit: KitFile): string =>
  `Put the user name and password of an administrator in Secret ${loginSecret(kit)}`;

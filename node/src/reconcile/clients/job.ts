// One pass over the declared clients on Kubernetes: first the store, then the Secrets. A certificate
// that was handed out before authentication is enabled would have access to everything.
import { isDeepStrictEqual } from 'node:util';
import { isEtcdError } from '../../base/index.ts';
import type { ClientOptions } from '../../client/index.ts';
import { CONFIG_MAPS, type ConfigMap, type KitFile } from '../../kubernetes/index.ts';
import { kitConfigMap, policyConfigMap, recordConfigMap } from '../names.ts';
import { isPlaceholder, newestKit, observe } from '../objects.ts';
import type { Policy } from '../policy.ts';
import { graceMs, type JobOptions, type JobWorld } from '../run.ts';
import { readableCertificates, type StoredLeaf } from '../step.ts';
import {
  accountOf,
  advance,
  isInUse,
  parseClientState,
  passwordOf,
  serialOf,
  type ClientState,
} from './accounts.ts';
import { AccountKeeper, type KeeperPass } from './keeper.ts';
import { ensureLogin, ensureSeed, loginSecret, type StoredLogin } from './passwords.ts';
import { endpointOf, usesPasswords } from './secret-contents.ts';
import { writeSecrets, type ClientApi } from './secrets.ts';
import { ROOT } from './sync-accounts.ts';

/** In the policy's ConfigMap, which the job can still write after the last client is removed. */
const STATE_KEY = 'clients.json';

export interface ClientWorld extends Omit<JobWorld, 'query'> {
  readonly api: ClientApi;
  /** Replaces the address of the client Service. */
  readonly endpoint?: string;
}

/** The pass must wait for something that happens without the operator. */
export class NotYet extends Error {
  /** Whether the job may finish regardless, and leave the rest to the clients' Deployment. */
  readonly isOpenEnded: boolean;

  constructor(until: string, isOpenEnded = false) {
    super(`waiting until ${until}`);
    this.isOpenEnded = isOpenEnded;
  }
}

interface Desired {
  readonly kit: KitFile;
  readonly map: ConfigMap | undefined;
  readonly stored: ClientState;
  readonly state: ClientState;
}

export class ClientJob {
  private readonly world: ClientWorld;
  private readonly mounted: KitFile;
  private readonly options: Pick<JobOptions, 'clientGraceMs'>;
  private readonly keeper = new AccountKeeper();

  constructor(world: ClientWorld, mounted: KitFile, options: Pick<JobOptions, 'clientGraceMs'>) {
    this.world = world;
    this.mounted = mounted;
    this.options = options;
  }

  /** @returns the problems of individual clients @throws NotYet, or the store's or API server's error */
  async sync(): Promise<string[]> {
    const desired = await this.read();
    if (!isInUse(desired.state, desired.kit.clients ?? [])) return [];
    let problems: readonly string[];
    try {
      problems = await this.syncStore(desired);
    } catch (error) {
      // Certificates are renewed even while the store is down.
      await this.syncSecrets();
      throw error;
    }
    return [...problems, ...(await this.syncSecrets())];
  }

  /** Writes the Secrets of the clients whose users exist. @returns the problems of individual clients */
  async syncSecrets(): Promise<string[]> {
    const { api, now, print, emitEvent } = this.world;
    const { kit, state } = await this.read();
    if (kit.clients === undefined) return [];
    const seed = await ensureSeed(api, kit);
    const targets = kit.clients
      .map((client) => ({ client, account: accountOf(client, state, seed) }))
      .filter(({ client, account }) => state.users[client.name] === account.user);
    const { written, problems } = await writeSecrets(api, kit, targets, now());
    for (const message of written) {
      print(message);
      await emitEvent({ reason: 'ClientSecretWritten', message });
    }
    return [...revokedNames(kit, state), ...problems];
  }

  close(): void {
    this.keeper.close();
  }

  /** Reads the state before the configuration, so that it is never advanced to an older one. */
  private async read(): Promise<Desired> {
    const { api } = this.world;
    const { namespace } = this.mounted;
    const map = await api.find(CONFIG_MAPS, { namespace, name: policyConfigMap(this.mounted) });
    let kit = await newestKit(api, this.mounted);
    // The configuration that this process started with may declare a client that was removed since.
    if (kit === undefined && (this.mounted.clients ?? map?.data?.[STATE_KEY]) !== undefined)
      throw new Error(
        `ConfigMap ${kitConfigMap(this.mounted)} is missing; apply the configuration again`,
      );
    kit ??= this.mounted;
    const stored = parseClientState(map?.data?.[STATE_KEY]);
    return { kit, map, stored, state: advance(stored, kit.clients ?? [], isIssuedByName(kit)) };
  }

  private async syncStore({ kit, map, stored, state }: Desired): Promise<readonly string[]> {
    const { api, now } = this.world;
    const seed = await ensureSeed(api, kit);
    const login = await ensureLogin(api, kit, seed, map && now());
    const { policy, leaves } = (await observe(api, kit)).observed;
    if (map === undefined || policy === undefined) throw new NotYet('the TLS policy exists');
    await this.checkBootstrapped(kit);
    const saved = await this.save(map, stored, state);
    const byPassword = usesPasswords(kit, policy);
    const result = await this.keeper
      .sync({
        connection: this.connection(kit, policy, leaves.client, byPassword ? login : undefined),
        state,
        accounts: (kit.clients ?? []).map((client) => accountOf(client, state, seed)),
        admin: byPassword ? (login?.user ?? ROOT) : commonNameOf(leaves.client),
        rootPassword: login?.user === ROOT ? login.password : passwordOf(seed, ROOT),
        usesPasswords: byPassword,
        checkAdmin: (isOwnRoot) => {
          if (byPassword) this.checkLogin(kit, login, isOwnRoot ? '' : passwordOf(seed, ROOT));
        },
        beforeChange: () => this.checkCurrent(kit),
        report: this.report,
      })
      .catch((error: unknown) => {
        if (!isEtcdError(error, 'AuthFailed') && !isEtcdError(error, 'UserEmpty')) throw error;
        throw new Error(`cannot log in: ${error.message}. ${loginAdvice(kit)}`, { cause: error });
      });
    await this.save(saved, state, result.state);
    return result.problems;
  }

  private async checkBootstrapped(kit: KitFile): Promise<void> {
    const place = { namespace: kit.namespace, name: recordConfigMap(kit) };
    const record = await this.world.api.find(CONFIG_MAPS, place);
    if (record === undefined) throw new NotYet('the cluster has started');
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

  private async save(map: ConfigMap, before: ClientState, after: ClientState): Promise<ConfigMap> {
    if (isDeepStrictEqual(before, after)) return map;
    const data = { ...map.data, [STATE_KEY]: JSON.stringify(after) };
    return this.world.api.replace(CONFIG_MAPS, { ...map, data });
  }
}

/** With cert-manager, the deployment tool puts credentialGeneration into the common name. */
const isIssuedByName = ({ tls }: KitFile): boolean =>
  tls.issuer === 'cert-manager' && tls.mode === 'mutual';

function revokedNames(kit: KitFile, state: ClientState): string[] {
  if (!isIssuedByName(kit)) return [];
  return (kit.clients ?? [])
    .filter((client) => serialOf(state, client) !== client.credentialGeneration)
    .map(
      (client) =>
        `clients.${client.name}.credentialGeneration: the certificate of generation ${client.credentialGeneration} was revoked; set it to ${serialOf(state, client)}`,
    );
}

function commonNameOf(leaf: StoredLeaf | undefined): string {
  const [certificate] = readableCertificates(leaf?.pair.certificate ?? '');
  return String(certificate?.toLegacyObject().subject.CN ?? '');
}

const loginAdvice = (kit: KitFile): string =>
  `Put the user name and password of an administrator in Secret ${loginSecret(kit)}`;

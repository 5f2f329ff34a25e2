// An operator's changes to a simulated cluster, and the jobs that apply them.
import assert from 'node:assert/strict';
import type { KitFile, KitTls } from '../../cluster-config/index.ts';
import {
  CONFIG_MAPS,
  RBAC_ROLES,
  SECRETS,
  clientRoleName,
  type Secret,
} from '../../kubernetes/index.ts';
import {
  CLIENT_STATE_FILE,
  mergeLedgers,
  parseClientState,
  writeClientState,
} from '../../../store/server-flags/client-state.ts';
import { commonNameOf } from '../../rotation/certificates.ts';
import { assignUsers } from '../clients/accounts.ts';
import { declarationOf } from '../clients/cert-manager.ts';
import { ClientJob } from '../clients/job.ts';
import { ROLES, byRole, secretNames, type Role } from '../../rotation/names.ts';
import { CertificateTask } from '../certificate-task.ts';
import { ReconcileError } from '../task.ts';
import { runTask } from './run-task.ts';
import { ISSUER_SETTINGS, OutsideCa } from '../../rotation/testing/issuers.ts';
import { START_MS, testClient, testKit } from '../../cluster-config/testing/kit.ts';
import { Crash } from '../../kubernetes/testing/memory-api.ts';
import { randomFrom } from './random.ts';
import { SimulatedCluster, casOf } from './simulated-cluster.ts';
import { isTrusted, type Side } from '../../rotation/testing/trust.ts';

export const ISSUERS = ['self', 'cert-manager', 'own Issuer', 'provided'] as const;
type Issuer = (typeof ISSUERS)[number];

export type Change =
  | 'new CA'
  | 'new leaves'
  | 'new credentials'
  | 'no clients'
  /** To the configuration before the last change of it. A second rollback is a retry. */
  | 'roll back'
  /** The issuer gets its first CA back. */
  | 'old CA'
  /** The mounted Secrets and the CA Secret are replaced by their first versions. */
  | 'old Secrets'
  | { readonly issuer: Issuer }
  | { readonly mode: KitTls['mode'] }
  | { readonly members: number }
  | { readonly days: number }
  | { readonly san: string }
  | { readonly lost: string };

export type Sides = Record<Role, Side>;

const GRACE_MS = 60_000;
const OPTIONS = { gateTimeoutMs: 120_000, clientGraceMs: GRACE_MS };
const MAX_RUNS = 60;
/** Each job may run on another node, and their clocks differ. */
const SKEWS_MS = [0, -150_000, 150_000];

export class Story {
  readonly cluster: SimulatedCluster;
  readonly lines: string[] = [];
  readonly events: string[] = [];
  private readonly outside: OutsideCa;
  private previous: KitFile;
  private jobs = 0;
  private isFinished = true;
  private firstSecrets: readonly Secret[] = [];
  /** The CAs that were in use after a job had finished. */
  private readonly usedCas = new Set<string>();
  /** The store's user of the declared client, and the ones before it. */
  private user: string | undefined;
  private readonly revokedUsers = new Set<string>();

  private constructor(kit: KitFile, seed: number, startMs: number) {
    const options = { random: randomFrom(seed), startMs, clientGraceMs: GRACE_MS };
    this.cluster = new SimulatedCluster(kit, options);
    this.outside = new OutsideCa(this.cluster);
    this.previous = kit;
  }

  static async install(issuer: Issuer, mode: KitTls['mode'], seed: number, startMs = START_MS) {
    const kit = testKit({ mode, caLifetimeDays: 800, ...ISSUER_SETTINGS[issuer] });
    const story = new Story({ ...kit, clients: [testClient({ name: 'shop' })] }, seed, startMs);
    const { api } = story.cluster;
    const role = clientRoleName(kit, testClient({ name: 'shop' }));
    api.put(RBAC_ROLES, { metadata: { name: role } });
    await story.outside.replace();
    await story.finish();
    api.put(CONFIG_MAPS, { metadata: { namespace: 'c', name: 'binnacle-cluster' } });
    story.firstSecrets = ['binnacle-ca', ...Object.values(secretNames(kit))].flatMap(
      (name) => api.peek(SECRETS, name) ?? [],
    );
    return story;
  }

  get sides(): Sides {
    return byRole((role) => this.cluster.side(secretNames(this.cluster.kit)[role])!);
  }

  async make(change: Change): Promise<void> {
    const { cluster, outside } = this;
    const { kit } = cluster;
    const { certManager, provided, ...tls } = kit.tls;
    const set = (part: Partial<KitTls>) => this.deploy({ ...kit, tls: { ...kit.tls, ...part } });
    this.lines.push(`== ${JSON.stringify(change)}`);
    if (typeof change === 'object') {
      if ('issuer' in change)
        this.deploy({ ...kit, tls: { ...tls, ...ISSUER_SETTINGS[change.issuer] } });
      else if ('mode' in change) set(change);
      else if ('members' in change) this.deploy({ ...kit, ...change });
      else if ('san' in change) set({ extraSans: [change.san] });
      else if ('lost' in change) this.lose(`binnacle-${change.lost}`);
      else if (this.isFinished) cluster.nowMs += change.days * 24 * 3_600_000;
      if ('days' in change) await outside.renew();
    } else if (change === 'new CA') {
      if (provided !== undefined || certManager?.issuerName) await outside.replace();
      else set({ caGeneration: tls.caGeneration + 1 });
    } else if (change === 'new leaves') {
      if (provided !== undefined) await outside.renew();
      else set({ certificateGeneration: tls.certificateGeneration + 1 });
    } else if (change === 'new credentials') {
      const credentialGeneration = (kit.clients?.[0]?.credentialGeneration ?? 0) + 1;
      this.deploy({ ...kit, clients: [testClient({ name: 'shop', credentialGeneration })] });
    } else if (change === 'no clients') {
      const { clients: _, ...rest } = kit;
      this.deploy(rest);
    } else if (change === 'roll back') this.deploy(this.previous);
    else await this.putBack(change);
  }

  job(): { run(): Promise<unknown> } {
    const { cluster } = this;
    const skewMs = SKEWS_MS[this.jobs++ % SKEWS_MS.length]!;
    const syncClientSecrets = () => this.syncClients();
    const now = () => new Date(cluster.nowMs + skewMs);
    const task = new CertificateTask({ ...this.world, now, syncClientSecrets }, OPTIONS);
    const { kit } = cluster;
    return { run: () => runTask(task, this.world, kit) };
  }

  /** @returns whether the job succeeded */
  async runOnce(): Promise<boolean> {
    this.isFinished = false;
    try {
      await this.syncClients();
      await this.job().run();
      return true;
    } catch (error) {
      if (!(error instanceof Crash) && !(error instanceof ReconcileError)) throw error;
      this.lines.push(`failed: ${error.message}`);
      // The job has failed visibly, and the operator follows its advice.
      if (error.message.includes('which was retired')) await this.outside.replace();
      await this.cluster.sleep(10_000);
      return false;
    } finally {
      this.check(this.cluster.broken, []);
    }
  }

  /** Retries the job until it succeeds, and checks the result. */
  async finish(): Promise<void> {
    const { cluster } = this;
    for (let runs = 0; !(await this.runOnce()); runs++) this.check(runs < MAX_RUNS, true);
    cluster.api.crash = undefined;
    // As the job does at its end.
    for (let passes = 0; passes < 3; passes++) {
      await this.syncClients();
      await cluster.certManager.issue(cluster.now);
    }
    cluster.settle();
    this.isFinished = true;
    const { mode } = cluster.kit.tls;
    const advertise = mode === 'plain' ? 'http' : 'https';
    for (const { policy, known } of cluster.members.values()) {
      this.check(policy, { accept: mode, advertise });
      this.check(new Set(known.values()), new Set([advertise]));
    }
    if (mode !== 'plain') this.checkCertificates();
    this.check(cluster.broken, []);
  }

  private checkCertificates(): void {
    const { cluster, sides } = this;
    const { kit } = cluster;
    const [ca = ''] = casOf(sides.server);
    for (const role of ROLES) this.check(casOf(sides[role]), [ca]);
    this.check(casOf(this.outside.signer()), [ca]);
    this.check(cluster.retiredCas.has(ca), false);
    for (const old of this.usedCas.add(ca)) if (old !== ca) cluster.retiredCas.add(old);
    if (kit.clients === undefined || kit.tls.mode !== 'mutual' || kit.tls.provided) return;
    const shop = cluster.side('binnacle-shop');
    this.check(commonNameOf(shop), this.user);
    this.check(isTrusted(shop!.pair.certificate, sides.server.bundle, cluster.now), true);
  }

  private check(actual: unknown, expected: unknown): void {
    const seen = `${JSON.stringify(actual)} instead of ${JSON.stringify(expected)}`;
    assert.deepEqual(actual, expected, `${seen}, after:\n${this.lines.slice(-60).join('\n')}`);
  }

  private deploy(kit: KitFile): void {
    this.previous = this.cluster.kit;
    this.cluster.configure(kit);
    if (kit.clients === undefined) this.lose('binnacle-shop');
  }

  private lose(name: string): void {
    this.cluster.api.remove(SECRETS, name);
    this.cluster.api.remove(CONFIG_MAPS, name);
  }

  private async putBack(change: 'old CA' | 'old Secrets'): Promise<void> {
    const { cluster, firstSecrets } = this;
    if (change === 'old CA') await this.outside.restoreFirst();
    // Members would load Secrets with a CA that is not retired, whatever the job does.
    const isRetired = cluster.retiredCas.size > 0 && firstSecrets.length >= ROLES.length;
    for (const secret of firstSecrets)
      if (secret.metadata.name === 'binnacle-ca' || (change === 'old Secrets' && isRetired))
        cluster.api.put(SECRETS, secret);
  }

  /** A pass over the declared clients, in which clients.json stands in for the store. */
  private async syncClients() {
    const { api, kit, now } = this.cluster;
    const declaration = await declarationOf(api, kit, now);
    const maps = ['binnacle-tls', 'binnacle-tls-copy'].flatMap(
      (name) => api.peek(CONFIG_MAPS, name) ?? [],
    );
    const states = maps.map(({ data }) => parseClientState(data?.[CLIENT_STATE_FILE]));
    const { ledger, users } = assignUsers(
      mergeLedgers(...states.map((one) => one.ledger)),
      declaration,
    );
    const [user] = maps.length === 0 ? [] : users.values();
    if (this.user !== undefined && this.user !== user) this.revokedUsers.add(this.user);
    this.user = user;
    this.check(this.revokedUsers.has(user ?? ''), false);
    const state = {
      ledger,
      applied: '',
      serial: 0,
      users: user === undefined ? {} : { shop: user },
    };
    const text = writeClientState(state);
    for (const map of maps.filter(({ data }) => data?.[CLIENT_STATE_FILE] !== text))
      api.put(CONFIG_MAPS, { ...map, data: { ...map.data, [CLIENT_STATE_FILE]: text } });
    const result = await new ClientJob(this.world, kit, OPTIONS).passOn();
    // A crash that the pass reports as one client's problem would have ended the process.
    if (result.problems.some(({ message }) => message.includes('cannot write'))) throw new Crash();
    return result;
  }

  private get world() {
    const { cluster, lines, events } = this;
    return {
      api: cluster.api,
      query: (address: string) => cluster.query(address),
      now: () => cluster.now,
      sleep: (milliseconds: number) => cluster.sleep(milliseconds),
      print: (line: string) => void (line.startsWith(' ') || lines.push(line)),
      emitEvent: ({ reason }: { reason: string }) => Promise.resolve(void events.push(reason)),
    };
  }
}

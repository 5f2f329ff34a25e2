// The reconcile job with a real member, real TLS and real restores. The API server is in memory,
// and this file stands in for the kubelet, the deployment tool and external issuers.
import { X509Certificate } from 'node:crypto';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  DEFAULT_SETTINGS,
  openDestination,
  save,
} from '../../../node/src/operations/backup/index.ts';
import type { ClusterAccess } from '../../../node/src/operations/cluster-access/access.ts';
import { kitCluster } from '../../../node/src/operations/cluster-access/kit-cluster.ts';
import type { KitFile, KitTls } from '../../../node/src/operations/cluster-config/index.ts';
import {
  CONFIG_MAPS,
  PODS,
  RBAC_ROLES,
  SECRETS,
  STATEFUL_SETS,
  clientRoleName,
  type KitClient,
} from '../../../node/src/operations/kubernetes/index.ts';
import { issueLeaf, readAuthority } from '../../../node/src/foundation/pki/index.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { eventually, sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { ClientJob } from '../../../node/src/operations/reconcile/clients/job.ts';
import { parseReport } from '../../../node/src/operations/rotation/gates.ts';
import { textsOf } from '../../../node/src/operations/rotation/entries.ts';
import { ROLES } from '../../../node/src/operations/rotation/names.ts';
import { CertificateTask } from '../../../node/src/operations/reconcile/certificate-task.ts';
import { runTask } from '../../../node/src/operations/reconcile/testing/run-task.ts';
import { problemText } from '../../../node/src/operations/reconcile/clients/accounts.ts';
import { CertManager } from '../../../node/src/operations/rotation/testing/cert-manager.ts';
import { ISSUER_SETTINGS, putLeaf } from '../../../node/src/operations/rotation/testing/issuers.ts';
import { kitJson, testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { MemoryApi } from '../../../node/src/operations/kubernetes/testing/memory-api.ts';
import { restore } from '../../../node/src/operations/recovery/index.ts';
import { TestMember } from '../../support/member.ts';
import { MountedDirectory } from '../tls/mounted-directory.ts';

const OPTIONS = { gateTimeoutMs: 120_000, clientGraceMs: 0 };
const ignore = (): void => {};

export type Entries = Readonly<Record<string, string>>;

export class Installation {
  readonly api = new MemoryApi();
  readonly address: string;
  kit: KitFile = testKit({ mode: 'plain' }, 1);
  private readonly certManager = new CertManager(this.api);
  private readonly directory = mkdtempSync(join(tmpdir(), 'binnacle-access-'));
  private readonly mount = new MountedDirectory(join(this.directory, 'tls'));
  private readonly member: TestMember;
  private readonly probeUrl: string;
  /** Like the Deployment, it outlives the configuration that it started with. */
  private clientJob: ClientJob | undefined;

  private constructor(ports: readonly number[]) {
    const [clientUrl = '', peerUrl = '', probeUrl = ''] = ports.map(
      (port) => `http://127.0.0.1:${port}`,
    );
    const name = 'binnacle-0';
    const dataDir = join(this.directory, 'data');
    const logFile = join(this.directory, 'log');
    this.address = new URL(clientUrl).host;
    this.probeUrl = probeUrl;
    this.member = new TestMember({ name, dataDir, logFile, clientUrl, peerUrl }, [
      ...['--name', name, '--data-dir', dataDir, '--initial-cluster', `${name}=${peerUrl}`],
      ...['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
      ...['--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl],
      ...['--listen-metrics-urls', probeUrl, '--tls-dir', this.mount.path],
      ...['--peer-skip-client-san-verification', '--bcrypt-cost=4', '--unsafe-no-fsync'],
    ]);
    this.api.onWrite = () => this.remount();
  }

  /** Without TLS and clients. */
  static async start(): Promise<Installation> {
    const started = new Installation(await freePorts(3));
    await started.deploy({}, []);
    started.member.start();
    await started.runTlsJob();
    started.writeRecord();
    return started;
  }

  /** As in a deployment, the member starts once it has a policy. No client has been checked. */
  static async install(tls: Partial<KitTls>, clients: readonly KitClient[]): Promise<Installation> {
    const started = new Installation(await freePorts(3));
    await started.deploy(tls, clients);
    started.member.start();
    await started.runTlsJob();
    await started.untilReady();
    started.writeRecord();
    return started;
  }

  /** As the members do. */
  writeRecord(): void {
    this.api.put(CONFIG_MAPS, { metadata: { name: 'binnacle-cluster' } });
  }

  async deploy(tls: Partial<KitTls>, clients: readonly KitClient[]): Promise<void> {
    const { api } = this;
    this.kit = {
      ...testKit({ ...this.kit.tls, ...tls, ...(tls.issuer && ISSUER_SETTINGS[tls.issuer]) }, 1),
      ...(clients.length > 0 && { clients }),
    };
    api.put(CONFIG_MAPS, {
      metadata: { name: 'binnacle-config' },
      data: { 'kit.json': kitJson(this.kit) },
    });
    api.put(STATEFUL_SETS, { metadata: { name: 'binnacle' }, spec: { replicas: 1 } });
    api.put(PODS, { metadata: { name: 'binnacle-0' }, status: { podIP: '127.0.0.1' } });
    for (const client of clients) {
      api.put(RBAC_ROLES, { metadata: { name: clientRoleName(this.kit, client) } });
      if (this.kit.tls.issuer === 'provided') await this.issueExternally(client);
    }
    // The user's CA is the one that was built in, so that no rotation is needed.
    for (const role of tls.issuer === 'provided' ? ROLES : []) {
      const { metadata, ...secret } = api.peek(SECRETS, `binnacle-${role}-tls`)!;
      api.put(SECRETS, { ...secret, metadata: { ...metadata, name: `my-${role}` } });
    }
    this.certManager.deploy(this.kit);
  }

  secret(suffix: string): Entries {
    const found = this.api.peek(SECRETS, `binnacle-${suffix}`);
    return found === undefined ? {} : textsOf(found);
  }

  /** What the application connects with. */
  credentialsOf(client: string): Entries {
    const own = this.kit.tls.issuer === 'provided' ? this.secret(`client-${client}-tls`) : {};
    return { ...this.secret(client), ...own };
  }

  remount(): void {
    const entry = (map: string, key: string) => this.api.peek(CONFIG_MAPS, map)?.data?.[key];
    const side = (role: string) => {
      const {
        'tls.crt': certificate,
        'tls.key': key = '',
        'ca.crt': trust = '',
      } = this.secret(`${role}-tls`);
      return certificate === undefined ? undefined : { pair: { certificate, key }, trust };
    };
    const { username, password = '' } = this.secret('login');
    this.mount.update({
      policy: entry('binnacle-tls', 'policy.json'),
      policyCopy: entry('binnacle-tls-copy', 'policy.json'),
      clientState: entry('binnacle-tls', 'clients.json'),
      server: side('server'),
      peer: side('peer'),
      client: side('client'),
      login: username === undefined ? undefined : { username, password },
    });
  }

  runTlsJob(): Promise<unknown> {
    return runTask(new CertificateTask(this.world, OPTIONS), this.world, this.kit);
  }

  /**
   * One pass of the Deployment.
   * @returns the problems of individual clients
   */
  async checkClients(): Promise<string[]> {
    this.clientJob ??= new ClientJob(this.world, this.kit, OPTIONS);
    // The first pass may ask cert-manager for a certificate.
    if (this.kit.tls.certManager !== undefined) await this.clientJob.sync();
    await this.certManager.issue(new Date());
    return (await this.clientJob.sync()).map(problemText);
  }

  async restartMember(flags: readonly string[]): Promise<void> {
    await this.member.kill();
    this.member.start(flags);
    await this.untilReady();
  }

  async reconcile(): Promise<string[]> {
    await this.runTlsJob();
    return eventually('a pass over the clients', () => this.checkClients());
  }

  /** @returns the backup's name */
  async backUp(): Promise<string> {
    const destination = await this.destination();
    return (
      await eventually('a backup', () => save(this.access, destination, { reason: 'manual' }))
    ).name;
  }

  /** @param beforeConfirming runs after the plan has been shown */
  async restore(name: string, beforeConfirming?: () => Promise<unknown>): Promise<void> {
    const destination = await this.destination();
    const { access } = this;
    await restore(
      {
        source: { destination, key: undefined },
        choice: { name },
        owner: access,
        isPlanOnly: false,
        target: {
          kind: 'in-place',
          access,
          kit: undefined,
          isUndo: false,
          revisionBump: 1000,
          takesSafetyBackup: false,
          settings: { ...DEFAULT_SETTINGS, url: destination.label },
          allowsAbsent: false,
          restoresAuth: false,
          disablesAuth: false,
          rootPassword: undefined,
          requiresEmpty: false,
        },
      },
      {
        showPlan: ignore,
        note: ignore,
        interruptible: (work) => work(new AbortController().signal),
        onKeysWritten: ignore,
        confirm: async () => {
          await beforeConfirming?.();
          return true;
        },
      },
    );
  }

  /**
   * Takes a volume snapshot.
   * @returns a function that puts it back
   */
  async copyVolume(): Promise<() => Promise<void>> {
    const { dataDir } = this.member;
    const copy = mkdtempSync(`${dataDir}-`);
    await this.whileStopped(() => cpSync(dataDir, copy, { recursive: true }));
    return () =>
      this.whileStopped(() => {
        rmSync(dataDir, { recursive: true });
        cpSync(copy, dataDir, { recursive: true });
      });
  }

  loseVolume(): Promise<void> {
    return this.whileStopped(() => rmSync(this.member.dataDir, { recursive: true }));
  }

  /** Declares clients in a deployment with `stopped: true`, and starts the member again. */
  async declareWhileStopped(clients: readonly KitClient[]): Promise<void> {
    await this.deploy({}, clients);
    await new ClientJob(this.world, this.kit, OPTIONS).syncWhileStopped();
    await this.whileStopped(ignore);
  }

  /** A certificate of the cluster's CA that belongs to no client. */
  async strangerCredentials(): Promise<Entries> {
    await this.issueExternally({ name: 'stranger', commonName: 'stranger' });
    return this.secret('client-stranger-tls');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.clientJob?.close();
    await this.member.kill();
    rmSync(this.directory, { recursive: true, force: true });
  }

  private async whileStopped(work: () => void): Promise<void> {
    await this.member.stop();
    work();
    this.member.start();
    await this.untilReady();
  }

  private async untilReady(): Promise<void> {
    await eventually('the member', async () => (await fetch(`${this.probeUrl}/readyz`)).ok);
  }

  private destination() {
    return openDestination(join(this.directory, 'backups'));
  }

  get access(): ClusterAccess {
    const tlsDir = this.mount.path;
    const found = kitCluster(this.kit, { tlsDir, clientDir: join(tlsDir, 'client') });
    return { ...found, endpoints: [this.world.endpoint] };
  }

  private get world() {
    return {
      api: this.api,
      endpoint: `${this.kit.tls.mode === 'plain' ? 'http' : 'https'}://${this.address}`,
      query: async () => parseReport(await (await fetch(`${this.probeUrl}/probe/tls`)).text()),
      now: () => new Date(),
      sleep: () => this.certManager.issue(new Date()).then(() => sleep(500)),
      print: ignore,
      emitEvent: () => Promise.resolve(),
    };
  }

  private async issueExternally({
    name,
    commonName,
  }: Pick<KitClient, 'name' | 'commonName'>): Promise<void> {
    const held = this.secret(`client-${name}-tls`)['tls.crt'];
    if (held !== undefined && new X509Certificate(held).subject === `CN=${commonName}`) return;
    const { 'tls.crt': certificate = '', 'tls.key': key = '' } = this.secret('ca');
    const wanted = { commonName, subjectNames: [], usages: ['client' as const], lifetimeDays: 9 };
    const pair = await issueLeaf(await readAuthority({ certificate, key }), wanted, new Date());
    putLeaf(this.api, `binnacle-client-${name}-tls`, pair, certificate);
  }
}

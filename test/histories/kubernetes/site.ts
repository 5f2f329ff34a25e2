// A Helm release in a namespace of its own, operated by its tenant with Helm and the kubectl plugin.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { imageTag } from '../../e2e/cluster/images.ts';
import { Namespace } from '../../e2e/cluster/namespace.ts';
import { TEAM } from '../../e2e/cluster/policies.ts';
import { LAST_RELEASE } from '../../e2e/cluster/releases.ts';
import type { S3Server } from '../../e2e/cluster/s3.ts';
import { attempt } from '../../e2e/commands.ts';
import { Helm } from '../../e2e/installers/helm.ts';
import type { Config } from '../../e2e/installers/installer.ts';
import { MountedSecret } from '../../e2e/store/mounted-secret.ts';
import { DEFAULTS } from '../../e2e/store/store.ts';
import { serverBinary } from '../../support/paths.ts';
import type { SiteName } from '../history.ts';
import { until } from '../invariants.ts';
import { Site, type Result, type Settings, type Surroundings } from '../site.ts';

const SECRET = 'backup-access';

export class KubernetesSite extends Site {
  readonly namespace: Namespace;
  /** The settings of each revision of the release. Undefined for those of the last release. */
  readonly revisions: (Settings | undefined)[] = [];
  readonly restoreFlags = { whole: [], yes: '--yes' };
  readonly #helm: Helm;
  readonly #s3: S3Server;
  readonly #directory: string;
  #root: MountedSecret | undefined;
  #address = '';
  /** Commands wait for the deployments that were begun before them. */
  #deployed: Promise<void> = Promise.resolve();

  constructor(name: SiteName, surroundings: Surroundings, namespace: Namespace, s3: S3Server) {
    super(name, surroundings);
    this.namespace = namespace;
    this.#helm = new Helm(namespace, 'helm');
    this.#s3 = s3;
    this.#directory = surroundings.directory;
  }

  get asSource() {
    return { cluster: `${this.namespace.namespace}/binnacle`, destination: { kind: 'backup' } };
  }

  get root() {
    if (this.#root === undefined) throw new Error('it is not deployed');
    return { endpoints: [`https://${this.#address}:2379`], tls: this.#root.tls };
  }

  get objectsDirectory(): string {
    return join(this.#directory, 'data', this.#s3.bucket, this.asSource.cluster);
  }

  /** Selects its pods among those of all namespaces. */
  get label(): Record<string, string> {
    return { site: this.namespace.namespace };
  }

  protected deploy(): void {
    const { settings, runsLastRelease } = this;
    this.#deployed = this.#deployed.then(() => this.#upgrade(settings, runsLastRelease));
    this.#deployed.catch(() => {}); // the next command throws it
  }

  async #upgrade(settings: Settings, isOld: boolean): Promise<void> {
    const { encrypts, tls, backup, ...rest } = settings;
    const { bucket, endpoint, credentials } = this.#s3;
    const version = isOld ? LAST_RELEASE : 'current';
    const destination = { kind: 's3', s3: { bucket, endpoint, credentialsSecret: SECRET } };
    const encryption = encrypts ? { secret: SECRET } : undefined;
    const values = {
      ...DEFAULTS,
      ...rest,
      commonLabels: { ...TEAM, ...this.label },
      image: { registry: 'localhost', tag: await imageTag(version) },
      tls: { ...DEFAULTS.tls, ...tls },
      backup: { ...backup, enabled: true, destination, encryption },
    };
    const key = readFileSync(join(this.#directory, 'key'), 'utf8');
    await this.namespace.add('Secret', SECRET, { stringData: { ...credentials, key } });
    this.#root ??= new MountedSecret(this.namespace, 'binnacle-client-tls');
    this.#helm.configure(values as Config, version); // the chart checks them
    const command = `helm -n ${this.namespace.namespace} upgrade --install binnacle helm/binnacle`;
    this.log(`echo '${JSON.stringify(values)}' | ${command} -f -`);
    await this.#helm.upgrade();
    this.revisions.push(isOld ? undefined : settings);
    this.#address = await this.namespace.field('service/binnacle', '.spec.clusterIP');
  }

  async helm(...args: string[]): Promise<void> {
    await this.#deployed;
    this.log(`helm -n ${this.namespace.namespace} ${args.join(' ')}`);
    await this.#helm.run(...args);
  }

  /** As the cluster's administrator. */
  async kubectl(...args: string[]): Promise<string> {
    await this.#deployed;
    this.log(`kubectl -n ${this.namespace.namespace} ${args.join(' ')}`);
    return this.namespace.run(...args);
  }

  commandLine(args: readonly string[]): string {
    return `kubectl binnacle -n ${this.namespace.namespace} ${forPlugin(args).join(' ')}`;
  }

  async ask(args: readonly string[]): Promise<Result> {
    await this.#deployed;
    const PATH = `${dirname(serverBinary)}:${this.namespace.env.PATH}`;
    const options = { env: { ...this.namespace.env, PATH, NO_COLOR: '1' } };
    const { code, stdout, stderr } = await attempt(
      'kubectl',
      ['binnacle', ...forPlugin(args)],
      options,
    );
    return { isOk: code === 0, stdout, output: stdout + stderr };
  }

  async start(): Promise<Result> {
    let result: Result | undefined;
    await until('advice', `${this.name} to start`, async () => {
      result = await this.ask(['doctor']);
      const needsRestore = result.output.includes('run `kubectl binnacle restore`');
      return result.isOk || (needsRestore && this.settings.bootstrap === undefined)
        ? undefined
        : result.output;
    });
    return result!;
  }

  async reinstall(): Promise<void> {
    this.deploy();
    await until('advice', `the upgrade of ${this.name}`, () => this.unapplied());
  }

  async unapplied(): Promise<string | undefined> {
    const status = await this.status();
    return /config +applied/.test(status) ? undefined : status;
  }

  async copySeed({ namespace }: this): Promise<void> {
    const seed = await namespace.get<{ data: object }>('secret', 'binnacle-clients');
    if (seed === undefined) return;
    this.log(`# copy the Secret binnacle-clients from ${namespace.namespace}`);
    await this.namespace.add('Secret', 'binnacle-clients', { data: seed.data });
  }

  async credentialOf(client: string) {
    const name = `secret/binnacle-${client}`;
    await this.namespace.wait('create', name);
    const data = JSON.parse(await this.namespace.field(name, '.data')) as Record<string, string>;
    const [cert, key] = ['tls.crt', 'tls.key'].map((one) => Buffer.from(data[one] ?? '', 'base64'));
    return { tls: { ...this.root.tls, cert: cert!, key: key! } };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#deployed.catch(() => {});
    if (this.hasFailed && this.role !== 'unused') await this.namespace.saveState();
    await this.#root?.[Symbol.asyncDispose]();
    await this.namespace[Symbol.asyncDispose]();
  }
}

/** The plugin has one way to take a backup. */
const forPlugin = (args: readonly string[]): readonly string[] =>
  args[0] === 'backup' && ['run', 'save'].includes(args[1] ?? '') ? ['backup'] : args;

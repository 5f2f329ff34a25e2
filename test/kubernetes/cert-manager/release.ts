// A Helm release whose Job and Deployment run as processes, with the permissions of their ServiceAccount.
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CONFIG_MAPS, DEPLOYMENTS, runTimeMetadata } from '../../../node/src/kubernetes/index.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { Background, run, type Outcome } from '../../support/process.ts';
import { Application } from './application.ts';
import type { ControlPlane } from './control-plane.ts';
import { MemberPod, NAMESPACE, ORDINALS } from './pods.ts';

/** With the 30 seconds for loading, the grace period is 31 seconds. */
const GRACE = { clientGraceSeconds: 1 };
const LATE_RELOAD_MS = 25_000;
const LABELS = 'app.kubernetes.io/name=binnacle,app.kubernetes.io/instance=binnacle';

export interface Values {
  readonly tls: object;
  readonly clients?: object;
}

export class Release {
  readonly plane: ControlPlane;
  readonly members: readonly MemberPod[];
  readonly directory: string;
  /** As PEM. A scenario that puts one back into the Secrets lists it here. */
  readonly retiredCas: string[] = [];
  private readonly jobApi: string;
  /** The repository whose chart and binary are deployed. */
  private checkout = '';
  private deployment: Background | undefined;

  private constructor(plane: ControlPlane, jobApi: string) {
    this.plane = plane;
    this.jobApi = jobApi;
    this.directory = mkdtempSync(join(plane.directory, 'release-'));
    this.members = ORDINALS.map((ordinal) => new MemberPod(plane.api, this.directory, ordinal));
  }

  static async install(plane: ControlPlane, checkout: string, values: Values): Promise<Release> {
    const account = `system:serviceaccount:${NAMESPACE}:binnacle-reconcile`;
    const release = new Release(plane, await plane.server.proxy(account));
    await release.apply(values, checkout);
    const started = release.members.map((member) => member.start(release.binary));
    // Members that run on Kubernetes write it.
    const recorded = Promise.all(started).then(() =>
      plane.api.create(CONFIG_MAPS, {
        metadata: {
          namespace: NAMESPACE,
          name: 'binnacle-cluster',
          ...runTimeMetadata({ name: 'binnacle' }),
        },
      }),
    );
    await Promise.all([release.reconcile(), recorded]);
    return release;
  }

  /** @returns the job's log */
  async upgrade(values: Values): Promise<string> {
    await this.apply(values);
    return this.reconcile();
  }

  /** Upgrades to another version, whose members start one at a time while the job runs. */
  async upgradeTo(checkout: string, values: Values): Promise<string> {
    await this.apply(values, checkout);
    const rollOut = async () => {
      for (const member of this.members.toReversed()) await member.start(this.binary);
    };
    return (await Promise.all([this.reconcile(), rollOut()]))[0];
  }

  async rollBack(): Promise<void> {
    await this.plane.helm(['-n', NAMESPACE, 'rollback', 'binnacle']);
    await this.syncDeployment();
  }

  /**
   * Runs the job, and returns its log.
   * @throws Error if it fails
   */
  async reconcile(): Promise<string> {
    const { code, stdout, stderr } = await this.runJob();
    assert.equal(code, 0, `the job failed:\n${stdout}${stderr}`);
    return stdout;
  }

  async runJob(...flags: readonly string[]): Promise<Outcome> {
    const options = { env: await this.jobEnvironment(), timeoutMs: 900_000 };
    const outcome = await run(this.binary, ['reconcile', ...flags], options);
    appendFileSync(join(this.directory, 'job.log'), `${outcome.stdout}${outcome.stderr}\n`);
    return outcome;
  }

  /**
   * Runs `work` while peers and clients open new connections. Each Secret has a client that reloads it at
   * once, and one that is almost too late.
   * @returns how many requests they made
   * @throws Error if one failed
   */
  async withClients(secrets: readonly string[], work: () => Promise<unknown>): Promise<number> {
    const applications = [
      Application.asPeer(this.members, this.retiredCas),
      ...secrets.flatMap((secret) =>
        [0, LATE_RELOAD_MS].map((reloadMs) =>
          Application.mounting(this.plane.api, this.members, secret, reloadMs),
        ),
      ),
    ];
    const total = () => applications.reduce((sum, { requests }) => sum + requests, 0);
    try {
      await eventually('the first requests', () => applications.every((one) => one.requests > 0));
      await work();
      const before = total();
      await eventually('the last requests', () => total() > before + 4 * applications.length);
    } finally {
      await Promise.all(applications.map((one) => one.stop()));
    }
    const failures = applications.flatMap((one) => one.failures).sort();
    assert.deepEqual(failures.slice(0, 10), [], `${failures.length} of ${total()} requests failed`);
    return total();
  }

  /**
   * Deletes everything as the chart's README describes.
   * @returns the Secrets that are left
   */
  async uninstall(): Promise<string[]> {
    const kubectl = (...args: string[]) => this.plane.server.kubectl(['-n', NAMESPACE, ...args]);
    await this.stopDeployment();
    await Promise.all(this.members.map((member) => member.delete()));
    await this.plane.helm(['-n', NAMESPACE, 'uninstall', 'binnacle']);
    const isGone = async () => (await kubectl('get', 'certificates', '-o', 'name')) === '';
    await eventually('the garbage collector', isGone, 300_000);
    await kubectl('delete', 'pvc,configmap,secret', '-l', LABELS);
    return (await kubectl('get', 'secrets', '-o', 'name')).split('\n').filter(Boolean);
  }

  private get binary(): string {
    return join(this.checkout, 'node_modules/.bin/binnacle');
  }

  private async apply({ tls, clients }: Values, checkout = this.checkout): Promise<void> {
    const chart = join(checkout, 'helm/binnacle');
    await this.plane.helm(
      ['-n', NAMESPACE, 'upgrade', '--install', 'binnacle', chart, '--reset-values', '-f', '-'],
      JSON.stringify({ tls: { ...GRACE, ...tls }, clients }),
    );
    if (checkout !== this.checkout) await this.stopDeployment();
    this.checkout = checkout;
    await this.syncDeployment();
  }

  private async syncDeployment(): Promise<void> {
    const found = await this.plane.api.list(DEPLOYMENTS, { namespace: NAMESPACE });
    const flag = /"(--watch[a-z-]*)"/.exec(JSON.stringify(found))?.[1];
    if (flag === undefined) return this.stopDeployment();
    const script = `exec "$0" reconcile ${flag} >&2`;
    this.deployment ??= new Background('sh', ['-c', script, this.binary], {
      env: await this.jobEnvironment(),
      logFile: join(this.directory, 'deployment.log'),
    });
  }

  private async stopDeployment(): Promise<void> {
    await this.deployment?.stop();
    this.deployment = undefined;
  }

  private async jobEnvironment(): Promise<Record<string, string>> {
    const place = { namespace: NAMESPACE, name: 'binnacle-config' };
    const file = join(mkdtempSync(join(this.directory, 'kit-')), 'kit.json');
    writeFileSync(file, (await this.plane.api.get(CONFIG_MAPS, place)).data?.['kit.json'] ?? '');
    return {
      BINNACLE_TEST_KUBERNETES_API: this.jobApi,
      BINNACLE_KIT_FILE: file,
      POD_NAMESPACE: NAMESPACE,
    };
  }
}

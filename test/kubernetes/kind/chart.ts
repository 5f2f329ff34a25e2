// Releases that are installed with Helm, with the image that the kit has loaded into the nodes.
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { oracle, repositoryDirectory, scratchDirectory } from '../../support/paths.ts';
import { run, type Outcome } from '../../support/process.ts';
import type { Report } from '../../support/report.ts';
import { Kubectl } from '../kit/kubectl.ts';
import { lastRelease } from '../last-release.ts';
import { COMMAND_LIMIT_MS, succeed } from './checkout.ts';
import { ctlInPod, loadedImage } from './client-pod.ts';
import { installationIn } from './installation.ts';

const CHART = 'helm/binnacle';
const MODES = ['--reset-values', '--reuse-values', '--reset-then-reuse-values', '--force'];
const WAIT = ['--wait', '--wait-for-jobs', '--timeout=10m'];

/** A release in its own namespace, by default of one member. */
class Release {
  readonly kubectl: Kubectl;
  readonly #values: object;

  /** @param values are read again for each upgrade */
  constructor(namespace: string, values: object) {
    this.kubectl = new Kubectl(namespace);
    this.#values = values;
  }

  async tryUpgrade(flags: readonly string[], root = repositoryDirectory): Promise<Outcome> {
    const [repository, tag] = (await loadedImage()).split(':');
    const file = join(scratchDirectory('values'), 'values.json');
    // With backups, for the Job that binds their volume.
    const common = { members: 1, image: { repository, tag }, backup: { enabled: true } };
    writeFileSync(file, JSON.stringify({ ...common, ...this.#values }));
    const args = ['upgrade', '--install', '--create-namespace', 'binnacle', join(root, CHART)];
    const namespace = `--namespace=${this.kubectl.namespace}`;
    return run(oracle('helm'), [namespace, ...args, '--values', file, ...flags], {
      timeoutMs: COMMAND_LIMIT_MS,
    });
  }

  async upgrade(flags: readonly string[], root?: string): Promise<void> {
    const { code, stderr } = await this.tryUpgrade(flags, root);
    assert.equal(code, 0, `helm upgrade ${flags.join(' ')}: ${stderr}`);
  }

  helm(...args: string[]): Promise<string> {
    return succeed(oracle('helm'), [`--namespace=${this.kubectl.namespace}`, ...args]);
  }

  ctl(...args: string[]): Promise<string> {
    return this.kubectl.run('exec', 'binnacle-0', '--', 'binnacle', 'ctl', ...args);
  }

  jobs(): Promise<string> {
    return this.kubectl.run('get', 'jobs', '-o', 'jsonpath={.items[*].metadata.uid}');
  }

  /** Changes if the member restarts or is about to, or if a certificate is reissued. */
  async fingerprint(): Promise<Record<string, string>> {
    const read = (path: string, ...objects: string[]) =>
      this.kubectl.run('get', ...objects, '-o', `jsonpath=${path}`);
    const secrets = await read(
      '{range .items[*]}{.metadata.name} {.data}{"\\n"}{end}',
      'secrets',
      '--field-selector=type!=helm.sh/release.v1',
    );
    // Hashed, so that a failure shows which one differs.
    const digest = (text: string) => hash('sha1', text);
    return {
      pod: await read('{.metadata.uid} {..restartCount}', 'pod/binnacle-0'),
      template: digest(await read('{.metadata.uid} {.spec.template}', 'statefulset/binnacle')),
      ...Object.fromEntries(
        secrets.split('\n').map((line) => [line.split(' ')[0]!, digest(line)] as const),
      ),
    };
  }

  async uninstall(): Promise<void> {
    await this.helm('uninstall', 'binnacle');
    assert.match(await this.kubectl.run('get', 'pvc', '-o', 'name'), /data-binnacle-0/);
    await this.kubectl.run('delete', 'namespace', this.kubectl.namespace, '--wait=false');
  }
}

export async function runChartSteps(report: Report, all: boolean): Promise<void> {
  await report.test('the chart installs, serves, upgrades, moves a member and uninstalls', install);
  if (!all) return;
  await report.test('the chart upgrades in every mode', upgradeInEveryMode);
  await report.test('an upgrade from the released chart changes nothing', upgradeFromRelease);
}

async function install(): Promise<void> {
  const web = { permissions: [{ prefix: '/web/', access: 'readwrite' }] };
  // All nodes share one machine, where starting pods can stall the leader for over a second.
  const extraFlags = ['--heartbeat-interval=500', '--election-timeout=5000'];
  const release = new Release('helm', { members: 3, extraFlags, clients: { web } });
  const asWeb = (...args: string[]) => ctlInPod(release.kubectl, 'binnacle-web', ...args);
  await release.upgrade(WAIT);
  await installationIn('helm').assertVoters(3);
  assert.equal(await asWeb('put', '/web/a', 'x'), 'OK');
  assert.match(await asWeb('put', '/other/a', 'x'), /permission denied/);
  // Helm renders the chart again, with what it looks up in the cluster.
  const installed = await release.fingerprint();
  await release.upgrade(WAIT);
  assert.deepEqual(await release.fingerprint(), installed);
  await moveLastMember(release);
  assert.equal(await release.ctl('get', '/web/a', '--print-value-only'), 'x');
  await release.uninstall();
}

/** With a single member, the data survives only if the move itself has copied it. */
async function moveLastMember(release: Release): Promise<void> {
  const claim = () =>
    release.kubectl.run('get', 'pvc/data-binnacle-0', '-o=jsonpath={.metadata.uid}');
  const before = await claim();
  await release.upgrade(['--set=members=1', '--set=storage.generation=2', ...WAIT]);
  assert.notEqual(await claim(), before);
  await installationIn('helm').assertVoters(1);
}

async function upgradeInEveryMode(): Promise<void> {
  const web = { permissions: [{ prefix: '/web/', access: 'readwrite' }], limits: { watchers: 1 } };
  const annotations = { round: 'none' };
  const values = { tls: { mode: 'server' }, service: { annotations }, clients: { web } };
  const release = new Release('chart', values);
  const withMissingNamespace = () => release.tryUpgrade(['--set=clients.web.namespace=missing']);
  assert.match((await withMissingNamespace()).stderr, /namespace missing does not exist; create/);
  await release.upgrade(WAIT);
  const installed = await release.fingerprint();
  for (const mode of MODES) {
    const before = await release.jobs();
    await release.upgrade([mode]);
    annotations.round = mode;
    await release.upgrade([mode]);
    web.limits.watchers++;
    await release.upgrade([mode, ...WAIT]);
    assert.notEqual(await release.jobs(), before, `${mode} did not replace the reconcile Job`);
  }
  await release.upgrade(['--force']);
  await release.helm('rollback', 'binnacle', '--force', ...WAIT);
  assert.deepEqual(await release.fingerprint(), installed);
  assert.equal(await ctlInPod(release.kubectl, 'binnacle-web', 'put', '/web/a', 'x'), 'OK');
  assert.match((await withMissingNamespace()).stdout, /namespace missing does not exist, so/);
  await release.upgrade(['--set=clients.web=null', ...WAIT]);
  assert.equal(await release.ctl('user', 'list'), 'root');
  await release.uninstall();
}

/** Both charts use the same image, because a new image restarts the members anyway. */
async function upgradeFromRelease(): Promise<void> {
  const release = new Release('released', { storage: { quota: '8GiB', size: '20Gi' } });
  await release.upgrade(WAIT, lastRelease());
  const installed = await release.fingerprint();
  for (const mode of ['--reuse-values', '--force']) {
    await release.upgrade([mode, ...WAIT]);
    // A new version may add Secrets.
    assert.partialDeepStrictEqual(await release.fingerprint(), installed);
  }
  assert.match(await release.ctl('auth', 'status'), /Status: false/);
  await release.uninstall();
}

/**
 * The kit, end to end: installed on a real Kubernetes by the chart and by the Pulumi program, and then
 * scaled, restarted, drained, robbed of a volume, killed, rotated, upgraded, backed up and restored while clients work.
 *
 *   run.ts [--install chart|program|helm4]... [--only GROUP]... [--keep] [--loaded] [--kind]
 *
 * Works on the cluster that KUBECONFIG names; without it, one is brought up by the scripts of
 * ${BINNACLE_SHARED:-../shared}/kubernetes, or else by kind, and taken down again. --only takes groups
 * of steps: scale restart drain volume kill rotate rollout upgrade copy backup refusal pitr helm4 tls again zones hardened
 * converge gitops single tenant. --keep leaves the objects there; --loaded
 * takes the image that the nodes have from the last run. --kind uses kind even if the scripts exist.
 * The last line is `N passed, N failed`.
 */
import { parseArgs } from 'node:util';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  conformanceDirectory,
  removeScratchDirectories,
  scratchDirectory,
} from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import { Report } from '../../support/report.ts';
import { release } from '../last-release.ts';
import { hasEngineScripts, runInEngineNetwork } from '../kind/engine.ts';
import { testAdmission } from './admission.ts';
import { argo } from './argo.ts';
import { chart, chartBy, chartByHelm4 } from './chart.ts';
import { kubernetesCluster, type KubernetesCluster } from './cluster.ts';
import { buildImage, tagAnew } from './image.ts';
import type { Config, Installation } from './installation.ts';
import { HOW_TO_GET_ENGINE, hasEngine } from '../../../infra/components/testing/engine.ts';
import { Kit, type StartOptions } from './kit.ts';
import type { Kubectl } from './kubectl.ts';
import { isKind } from './nodes.ts';
import { program, releasedProgram } from './program.ts';
import { Runner } from './runner.ts';
import { startS3 } from './s3.ts';
import type { Step } from './step.ts';
import { again } from './steps/again.ts';
import { backups } from './steps/backup.ts';
import { clone } from './steps/clone.ts';
import { IN_OLD_POOL, convergence, preparePools } from './steps/converge.ts';
import { gitOps } from './steps/gitops.ts';
import { rollbackDuringMove, strandedMember } from './steps/single-member.ts';
import { copied } from './steps/copy.ts';
import { disruptions } from './steps/disruption.ts';
import { growths } from './steps/grow.ts';
import { hardened } from './steps/hardened.ts';
import { pointInTime } from './steps/point-in-time.ts';
import { recoveries } from './steps/recover.ts';
import { rotations } from './steps/rotate.ts';
import { brokenRelease, rollouts } from './steps/rollout.ts';
import { refusals } from './steps/refusals.ts';
import { deployedAfterScaling, scaling } from './steps/scale.ts';
import { installedByTenant, upgradedByTenant } from './steps/tenant.ts';
import { tlsModes } from './steps/tls-mode.ts';
import { upgradeTo } from './steps/upgrade.ts';
import { IN_ONE_ZONE, zones } from './steps/zones.ts';
import { failuresOf, tableOf } from './table.ts';

const INSTALLATIONS = { chart, program, helm4: chartByHelm4, argo };
type InstallationName = keyof typeof INSTALLATIONS;

const TAG = 'kit-test';
const NEXT_TAG = 'kit-test-next';
const OLD_TAG = 'kit-test-0.4.0';
/** The last release that neither spreads members nor replaces volumes. */
const oldRelease = () => release('0085d9d5');
/** It has no reconciler pod, and unlike 0.6.0, a namespace's `admin` can install it. */
const RELEASED = { commit: 'bc138821', tag: 'kit-test-0.5.0' };

const options = parseArgs({
  options: {
    install: { type: 'string', multiple: true, default: ['chart', 'program'] },
    only: { type: 'string', multiple: true, default: [] },
    namespace: { type: 'string', default: 'binnacle' },
    keep: { type: 'boolean', default: false },
    loaded: { type: 'boolean', default: false },
    kind: { type: 'boolean', default: false },
    // Set when this program restarts itself in the engine's network namespace.
    inside: { type: 'boolean', default: false },
  },
}).values;

const isSelected = (group: string) => options.only.length === 0 || options.only.includes(group);
const installations = options.install.filter((name) => name !== 'program' || hasEngine());
if (installations.length < options.install.length)
  console.log(`  skipped: the Pulumi program: ${HOW_TO_GET_ENGINE}`);

// Before the restart, because the engine's network cannot download anything.
await buildTools();
if (options.kind && !options.inside && hasEngineScripts()) {
  const args = [import.meta.filename, '--inside', ...process.argv.slice(2)];
  process.exit(await runInEngineNetwork(args, options.keep));
}

const report = new Report();
if (installations.length === 0) process.exit(report.finish());
const directory = scratchDirectory('kit');
console.log(`  logs: ${directory}`);
await report.part('the kit, end to end', async () => {
  const cluster = await kubernetesCluster(options.keep, options.kind);
  try {
    await prepare(cluster);
    await testAll(cluster);
  } finally {
    if (!options.keep) await cluster.stop();
  }
});
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);

async function buildTools(): Promise<void> {
  const needsMore = ['helm4', 'tls', 'converge', 'gitops'].some(isSelected);
  const tools = ['helm', 'versitygw', 'writer', ...(needsMore ? ['helm4', 'argo'] : [])];
  const script = join(conformanceDirectory, 'build-oracles.sh');
  const { code } = await run(script, tools, { timeoutMs: 60 * 60_000, echo: true });
  if (code !== 0) throw new Error('the tools could not be built');
  if (['converge', 'tenant'].some(isSelected)) release(RELEASED.commit);
  if (['zones', 'single'].some(isSelected)) oldRelease();
}

/** Puts the image on every node under two tags, and the releases that are upgraded. */
async function prepare(cluster: KubernetesCluster): Promise<void> {
  if (options.loaded) return;
  const [archive, next] = [TAG, NEXT_TAG].map((tag) => join(directory, `${tag}.tar`)) as [
    string,
    string,
  ];
  await report.test('the image is built and loaded', async () => {
    await buildImage(TAG, archive);
    await cluster.load(archive);
    await tagAnew(TAG, NEXT_TAG, next);
    await cluster.load(next);
    const loadRelease = async (tag: string, root: string) => {
      await buildImage(tag, join(directory, `${tag}.tar`), root);
      await cluster.load(join(directory, `${tag}.tar`));
    };
    if (['converge', 'tenant'].some(isSelected))
      await loadRelease(RELEASED.tag, release(RELEASED.commit));
    if (isSelected('zones') || isSelected('single')) await loadRelease(OLD_TAG, oldRelease());
  });
}

async function testAll(cluster: KubernetesCluster): Promise<void> {
  const s3 = await startS3(directory, cluster.hostAddress);
  if (options.only.length === 0) await testAdmission(report, `${options.namespace}-admission`);
  if (isKind())
    console.log(
      '  skipped: volume expansion and a second control plane, which kind does not provide',
    );
  const steps = [
    ...scaling,
    // Before `rollout restart`, whose annotation `helm --force` would remove: that restarts every member.
    ...rollouts,
    ...disruptions,
    ...recoveries,
    ...(isKind() ? [] : growths),
    ...rotations,
    upgradeTo(NEXT_TAG),
    copied,
    ...backups(s3),
    ...refusals,
  ];
  try {
    for (const name of installations) {
      if (!isInstallation(name))
        throw new Error(`--install ${name}: ${Object.keys(INSTALLATIONS).join(', ')}`);
      const more = name === 'program' ? again : [];
      await testInstallation(name, name, 'mutual', [...steps, ...more]);
      if (isSelected('tenant')) await testTenant(name);
    }
    // Once, in an installation of its own.
    const [first] = installations.filter(isInstallation);
    if (first !== undefined)
      await testInstallation(first, 'pitr', 'mutual', [
        ...pointInTime(s3),
        ...(isKind() ? [] : [clone(s3)]),
      ]);
    if (first !== undefined) {
      const { steps: inHardened, ...setup } = hardened(s3);
      await testInstallation(first, 'hardened', 'mutual', inHardened, setup);
    }
    if (!installations.includes('chart')) return;
    await testInstallation('helm4', 'tls', 'plain', [
      deployedAfterScaling,
      brokenRelease,
      ...tlsModes,
    ]);
    await testConvergence();
    await testInstallation('chart', 'zones', 'mutual', zones(TAG), {
      config: { ...IN_ONE_ZONE, image: { tag: OLD_TAG } },
      install: (kubectl, own) => chartBy('helm', kubectl, own, oldRelease()),
    });
  } finally {
    await s3.stop();
  }
}

async function testTenant(name: InstallationName): Promise<void> {
  const { commit, tag } = RELEASED;
  const released =
    name === 'program'
      ? await releasedProgram(commit)
      : (kubectl: Kubectl, own: string) => chartBy('helm', kubectl, own, release(commit));
  const upgraded = upgradedByTenant(released, { from: tag, to: TAG });
  await testInstallation(name, `tenant-${name}`, 'mutual', upgraded.steps, upgraded);
  const installed = installedByTenant(INSTALLATIONS[name]);
  await testInstallation(name, `new-tenant-${name}`, 'mutual', installed.steps, installed);
}

async function testConvergence(): Promise<void> {
  const install = (kubectl: Kubectl, own: string) =>
    chartBy('helm4', kubectl, own, release(RELEASED.commit));
  const image = { tag: RELEASED.tag };
  const rollBack = (kit: Kit) =>
    install(kit.kubectl, kit.directory).apply({ ...kit.config, image });
  const steps = convergence({ current: TAG, next: NEXT_TAG }, rollBack);
  const setup = { config: { ...IN_OLD_POOL, image }, prepare: preparePools, install };
  await testInstallation('helm4', 'converge', 'mutual', steps, setup);
  await testInstallation('argo', 'gitops', 'mutual', gitOps(NEXT_TAG), { config: {} });
  await testInstallation(
    'chart',
    'single',
    'mutual',
    [rollbackDuringMove(TAG, oldRelease), strandedMember],
    {
      config: { members: 1, image: { tag: OLD_TAG }, backup: { enabled: true } },
      install: (kubectl, own) => chartBy('helm', kubectl, own, oldRelease()),
    },
  );
}

function isInstallation(name: string): name is InstallationName {
  return name in INSTALLATIONS;
}

/** Installs, goes through the steps that were asked for, prints the table, and takes it away. */
async function testInstallation(
  name: InstallationName,
  suffix: string,
  mode: 'plain' | 'mutual',
  all: readonly Step[],
  setup: StartOptions & { readonly config?: Config } = {},
): Promise<void> {
  const steps = all.filter(({ group }) => isSelected(group));
  if (steps.length === 0) return;
  const own = join(directory, suffix);
  mkdirSync(own);
  const kit = new Kit({
    namespace: `${options.namespace}-${suffix}`,
    // This test's clients see a changed Secret at once; a kubelet takes up to 90 s.
    config: {
      members: 3,
      image: { tag: TAG },
      tls: { mode, clientGraceSeconds: 3 },
      ...setup.config,
    },
    installation: (kubectl: Kubectl): Installation => INSTALLATIONS[name](kubectl, own),
    directory: own,
  });
  // These steps take minutes each, and leave the CPU to the copies and the extra pods.
  if (setup.config !== undefined) kit.workload.pauseMs = 400;
  const runner = new Runner(kit, report);
  try {
    if (!(await report.test(`${suffix}: installed`, () => kit.start(setup)))) return;
    for (const step of steps) await runner.run(step);
    await runner.finish();
  } catch (error) {
    report.fail(`${suffix}: the remaining steps did not run`, error);
  } finally {
    await kit.stop();
    console.log(`\n${tableOf(runner.rows)}\n`);
    for (const line of failuresOf(runner.rows)) console.log(line);
    if (!options.keep) await removal(kit);
  }
}

async function removal(kit: Kit): Promise<void> {
  await report.test(`${kit.namespace}: removed`, async () => {
    await kit.installation.remove();
    await kit.kubectl.deleteNamespace();
  });
}

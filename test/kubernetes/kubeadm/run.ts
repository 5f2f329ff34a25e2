/**
 * Runs the manual's commands for kubeadm clusters on kind, with the real kubeadm.
 *
 *   run.ts [--all | --only SCENARIO...] [--keep] [--engine NAME]
 *
 * By default, it only switches a cluster and rolls it back. --keep leaves the clusters running, and
 * continues with those of an earlier --keep; a node keeps the image that it was created with.
 * Runs with different --engine names do not interfere. Requires root, etcd's tools from
 * test/conformance, and either Docker and kind or ${BINNACLE_SHARED:-../shared}/kind.
 */
import { parseArgs } from 'node:util';
import { cacheSubdirectory, removeScratchDirectories } from '../../support/paths.ts';
import { Report } from '../../support/report.ts';
import { hasEngineScripts, runInEngineNetwork } from '../kind/engine.ts';
import { Cluster, type ClusterSpec } from './cluster.ts';
import { CONTAINER_STEPS } from './containers.ts';
import { buildImages, type Images } from './images.ts';
import { SCENARIOS, type Scenario } from './scenarios.ts';

const { all, only, keep, engine, inside } = parseArgs({
  options: {
    all: { type: 'boolean', default: false },
    only: { type: 'string', multiple: true, default: [] },
    keep: { type: 'boolean', default: false },
    engine: { type: 'string', default: 'kubeadm' },
    // Set when this program restarts itself in the engine's network namespace.
    inside: { type: 'boolean', default: false },
  },
}).values;

const names = ['containers', ...SCENARIOS.map(({ name }) => name)];
const unknown = only.find((name) => !names.includes(name));
if (unknown !== undefined) fail(`--only ${unknown}: the scenarios are ${names.join(', ')}`);
if (!hasEngineScripts()) process.env['KUBECONFIG'] = `${cacheSubdirectory(engine)}/kubeconfig`;
else if (!inside) {
  const args = [import.meta.filename, '--inside', ...process.argv.slice(2)];
  process.exit(await runInEngineNetwork(args, keep, { name: engine, reuse: keep }));
}

const selected = SCENARIOS.filter(({ name, isExtra }) =>
  only.length === 0 ? all || isExtra !== true : only.includes(name),
);
process.on('exit', removeScratchDirectories);
const report = new Report();
await report.part('Kubernetes on Binnacle', async () => {
  const images = await buildImages();
  if (only.length === 0 || only.includes('containers')) await runContainers();
  for (const [spec, scenarios] of Map.groupBy(selected, ({ cluster }) => cluster))
    await runOnCluster(spec, scenarios, images);
});
process.exit(report.finish());

async function runContainers(): Promise<void> {
  for (const [title, body] of Object.entries(CONTAINER_STEPS))
    await report.test(`containers: ${title}`, body);
}

/** Each scenario continues from the one before, so the first failure ends the group. */
async function runOnCluster(spec: ClusterSpec, scenarios: Scenario[], images: Images) {
  // Static pods on nodes with the same name get the same UID, and thus share a cgroup of the machine.
  const cluster = new Cluster({ ...spec, name: `${engine}-${spec.name}` }, images);
  const step = async (title: string, body: () => Promise<void>): Promise<boolean> => {
    if (await report.test(`${spec.name}: ${title}`, body)) return true;
    console.log(await cluster.diagnostics());
    return false;
  };
  let hasPassed = await step('the cluster is created', () => cluster.create());
  for (const scenario of scenarios)
    for (const [title, body] of Object.entries(scenario.steps(cluster)))
      hasPassed &&= await step(title, body);
  if (!keep) await cluster.delete();
}

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}

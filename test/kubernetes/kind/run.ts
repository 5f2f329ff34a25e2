/**
 * Tests `npm run kit` on real Docker and kind, from installation through day-two operations, while a client writes.
 *
 *   run.ts [--keep] [--all | --only TEXT...] [--chart | --pulumi]
 *
 * It works on a copy of the checkout. With ${BINNACLE_SHARED:-../shared}/kind it starts a Docker engine of its own, which
 * requires root; otherwise it uses the machine's Docker, kind and kubectl. --keep leaves the cluster running for inspection.
 * --all adds the slow steps, and --only selects steps by a part of their title; include those that they build on.
 * --chart tests upgrades with Helm instead, which requires the full Git history. --pulumi
 * tests `pulumi up` instead, which requires Pulumi and docker-registry; `--only upgrade` starts from the last release.
 */
import { parseArgs } from 'node:util';
import { removeScratchDirectories, scratchDirectory } from '../../support/paths.ts';
import { Report } from '../../support/report.ts';
import { KIND_CLUSTER } from '../pulumi/registry.ts';
import { runPulumiSteps } from '../pulumi/steps.ts';
import { runChartSteps } from './chart-upgrades.ts';
import { Checkout } from './checkout.ts';
import { hasEngineScripts, isolateFromUser, runInEngineNetwork } from './engine.ts';
import { deploy, runKitSteps } from './steps.ts';

const { keep, inside, all, only, chart, pulumi } = parseArgs({
  options: {
    keep: { type: 'boolean', default: false },
    all: { type: 'boolean', default: false },
    only: { type: 'string', multiple: true, default: [] },
    chart: { type: 'boolean', default: false },
    pulumi: { type: 'boolean', default: false },
    // Set when this program restarts itself in the engine's network namespace.
    inside: { type: 'boolean', default: false },
  },
}).values;

if (!inside && hasEngineScripts()) {
  const args = [import.meta.filename, '--inside', ...process.argv.slice(2)];
  process.exit(await runInEngineNetwork(args, keep, { name: pulumi ? 'pulumi' : 'kind' }));
}

if (!keep) process.on('exit', removeScratchDirectories);
const report = new Report();
await report.part('the kit on kind', async () => {
  await isolateFromUser(keep, pulumi ? KIND_CLUSTER : undefined);
  const checkout = await Checkout.copyTo(scratchDirectory('kind'));
  if (pulumi) await runPulumiSteps(report, checkout, all, only);
  else if (await report.test('up from nothing, and a put', () => deploy(checkout)))
    await (chart ? runChartSteps(report) : runKitSteps(report, checkout, all, only));
});
process.exit(report.finish());

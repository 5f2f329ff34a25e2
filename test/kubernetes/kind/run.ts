/**
 * Tests `npm run kit` and the chart on one kind cluster, on real Docker, from installation through day-two operations.
 *
 *   run.ts [--keep] [--all] [--part kit|chart] [--only TEXT]...
 *
 * The kit creates the cluster, from a copy of the checkout. With ${BINNACLE_SHARED:-../shared}/kind the test starts its own
 * Docker engine, which requires root; otherwise it uses the machine's Docker, kind and kubectl. --keep leaves the cluster
 * running for inspection. --all adds the slow steps, which require the full Git history. --only selects the kit's steps by
 * a part of their title; include those that they build on.
 */
import { parseArgs } from 'node:util';
import { removeScratchDirectories, scratchDirectory } from '../../support/paths.ts';
import { Report } from '../../support/report.ts';
import { runChartSteps } from './chart.ts';
import { Checkout } from './checkout.ts';
import { hasEngineScripts, isolateFromUser, runInEngineNetwork } from './engine.ts';
import { deploy, runKitSteps, runLastKitSteps } from './steps.ts';

const PARTS = ['kit', 'chart'];

const {
  keep,
  inside,
  all,
  only,
  part: parts,
} = parseArgs({
  options: {
    keep: { type: 'boolean', default: false },
    all: { type: 'boolean', default: false },
    only: { type: 'string', multiple: true, default: [] },
    part: { type: 'string', multiple: true, default: PARTS },
    // Set when this program restarts itself in the engine's network namespace.
    inside: { type: 'boolean', default: false },
  },
}).values;

const unknown = parts.find((name) => !PARTS.includes(name));
if (unknown !== undefined) {
  console.error(`--part ${unknown}: the parts are ${PARTS.join(', ')}`);
  process.exit(2);
}
if (!inside && hasEngineScripts()) {
  const args = [import.meta.filename, '--inside', ...process.argv.slice(2)];
  process.exit(await runInEngineNetwork(args, keep));
}

if (!keep) process.on('exit', removeScratchDirectories);
const report = new Report();
await report.part('the kit and the chart on kind', async () => {
  await isolateFromUser(keep);
  const checkout = await Checkout.copyTo(scratchDirectory('kind'));
  if (!(await report.test('up from nothing, and a put', () => deploy(checkout)))) return;
  if (parts.includes('chart')) await runChartSteps(report, all);
  if (!parts.includes('kit')) return;
  await runKitSteps(report, checkout, all, only);
  if (only.length === 0 && !keep && report.failures.length === 0)
    await runLastKitSteps(report, checkout, all);
});
process.exit(report.finish());

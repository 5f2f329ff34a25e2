/**
 * Tests `pulumi up` on real Docker and kind. It requires Pulumi and docker-registry, and otherwise works like ../kind/run.ts.
 * Its cluster is separate, because its node must be configured for a registry.
 *
 *   run.ts [--keep] [--all | --only TEXT...]
 *
 * --all adds the slow steps, updates that are killed at seeded points (`--only killed`, with KILL_SEED), and the upgrade from
 * the last release (`--only upgrade`).
 */
import { parseArgs } from 'node:util';
import { removeScratchDirectories, scratchDirectory } from '../../support/paths.ts';
import { Report } from '../../support/report.ts';
import { Checkout } from '../kind/checkout.ts';
import { hasEngineScripts, isolateFromUser, runInEngineNetwork } from '../kind/engine.ts';
import { KIND_CLUSTER } from './registry.ts';
import { runPulumiSteps } from './steps.ts';

const { keep, inside, all, only } = parseArgs({
  options: {
    keep: { type: 'boolean', default: false },
    all: { type: 'boolean', default: false },
    only: { type: 'string', multiple: true, default: [] },
    // Set when this program restarts itself in the engine's network namespace.
    inside: { type: 'boolean', default: false },
  },
}).values;

if (!inside && hasEngineScripts()) {
  const args = [import.meta.filename, '--inside', ...process.argv.slice(2)];
  process.exit(await runInEngineNetwork(args, keep, { name: 'pulumi' }));
}

if (!keep) process.on('exit', removeScratchDirectories);
const report = new Report();
await report.part('Pulumi on kind', async () => {
  await isolateFromUser(keep, KIND_CLUSTER);
  await runPulumiSteps(report, await Checkout.copyTo(scratchDirectory('kind')), all, only);
});
process.exit(report.finish());

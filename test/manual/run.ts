/**
 * Runs the shell blocks of the manual against real clusters.
 *
 *   run.ts [--on local|kubernetes|kind] [--only REGEXP] [--loaded]
 *
 * The Kubernetes scenarios use the cluster that KUBECONFIG names, or else start one. --loaded uses the images of the last run.
 * `--on kind` runs only the tutorial, which needs Docker and Pulumi, and prints the time of each step.
 */
import { parseArgs } from 'node:util';
import { hasEngineScripts, runInEngineNetwork } from '../kubernetes/kind/engine.ts';
import { removeScratchDirectories } from '../support/paths.ts';
import { Report } from '../support/report.ts';
import { withSite } from './kubernetes/site.ts';
import { NOT_RUN, NOT_RUN_LINES } from './not-run.ts';
import { obstacleOf, play, type Scenario } from './reader.ts';
import { KUBERNETES, LOCAL } from './scenarios.ts';
import { tutorial } from './tutorial.ts';

const { on, only, loaded, inside } = parseArgs({
  options: {
    on: { type: 'string', multiple: true, default: ['local', 'kubernetes'] },
    only: { type: 'string', default: '' },
    loaded: { type: 'boolean', default: false },
    // Set when this program restarts itself in the Docker engine's network namespace.
    inside: { type: 'boolean', default: false },
  },
}).values;

const isOnKind = on.includes('kind');
if (isOnKind && on.length > 1) throw new Error('--on kind cannot be combined with another --on');
if (isOnKind && !inside && hasEngineScripts())
  process.exit(await runInEngineNetwork([import.meta.filename, '--inside', '--on=kind'], false));

const report = new Report();
const isSelected = ({ title }: Scenario<never>): boolean => new RegExp(only).test(title);
const local = on.includes('local') ? LOCAL.filter(isSelected) : [];
const kubernetes = on.includes('kubernetes') ? KUBERNETES.filter(isSelected) : [];
if (!isOnKind && local.length + kubernetes.length === 0)
  throw new Error('no scenario matches --on and --only');

async function playAll<Site>(scenarios: readonly Scenario<Site>[], site: Site): Promise<void> {
  for (const scenario of scenarios) {
    const obstacle = obstacleOf(scenario);
    if (obstacle === undefined) await report.test(scenario.title, () => play(scenario, site));
    else console.log(`  skipped: ${scenario.title}: ${obstacle}`);
  }
}

if (only === '' && !isOnKind) {
  for (const [reason, ids] of Object.entries(NOT_RUN))
    console.log(`not run: ${ids.join(', ')}: ${reason}`);
  for (const [pattern, reason] of NOT_RUN_LINES)
    console.log(`not run: lines with ${pattern}: ${reason}`);
}
if (local.length > 0) await report.part('local', () => playAll(local, undefined));
if (kubernetes.length > 0)
  await report.part('kubernetes', () => withSite(loaded, (site) => playAll(kubernetes, site)));
if (isOnKind) await report.part('kind', () => playAll([tutorial], undefined));
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);

/**
 * Runs the shell blocks of the manual against real clusters.
 *
 *   run.ts [--on local|kubernetes|kind] [--only REGEXP]
 *
 * The scenarios on Kubernetes run with the deployment tests. `--on kind` is the tutorial.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { removeScratchDirectories } from '../support/paths.ts';
import { Report } from '../support/report.ts';
import { NOT_RUN, NOT_RUN_LINES } from './not-run.ts';
import { obstacleOf, play } from './reader.ts';
import { KUBERNETES, LOCAL } from './scenarios.ts';
import { tutorial } from './tutorial.ts';

const { on, only, loaded } = parseArgs({
  options: {
    on: { type: 'string', multiple: true, default: ['local', 'kubernetes'] },
    only: { type: 'string', default: '' },
    // Keeps and reuses the cluster, with its images.
    loaded: { type: 'boolean', default: false },
  },
}).values;

const selected = <T extends { title: string }>(place: string, scenarios: T[]) =>
  scenarios.filter(({ title }) => on.includes(place) && new RegExp(only).test(title));
const local = selected('local', LOCAL);
const files = [
  ...selected('kubernetes', KUBERNETES).map(() => 'manual/kubernetes'),
  ...selected('kind', [tutorial]).map(() => 'manual/tutorial'),
];
if (local.length + files.length === 0) throw new Error('no scenario matches --on and --only');

if (only === '') {
  for (const [reason, ids] of Object.entries(NOT_RUN))
    console.log(`not run: ${ids.join(', ')}: ${reason}`);
  for (const [pattern, reason] of NOT_RUN_LINES)
    console.log(`not run: lines with ${pattern}: ${reason}`);
}
const report = new Report();
for (const each of local) {
  const obstacle = obstacleOf(each);
  if (obstacle === undefined) await report.test(each.title, () => play(each));
  else console.log(`  skipped: ${each.title}: ${obstacle}`);
}
if (files.length > 0) {
  const args = ['--all', ...(loaded ? ['--keep'] : []), ...files, '-t', only || '.'];
  const { status } = spawnSync(join(import.meta.dirname, '../e2e/run.sh'), args, {
    stdio: 'inherit',
  });
  if (status === 0) report.pass('the scenarios on Kubernetes');
  else report.fail('the scenarios on Kubernetes', 'see above');
}
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);

// Plays histories on the kind cluster of the scenarios. HISTORIES lists other seeds or files.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { isFullRun } from '../../../node/src/foundation/platform/testing/variants.ts';
import { hostAddress, prepareCluster } from '../../e2e/cluster/kind.ts';
import { Namespace } from '../../e2e/cluster/namespace.ts';
import { startS3 } from '../../e2e/cluster/s3.ts';
import { print } from '../../e2e/commands.ts';
import { repeatableTest } from '../../e2e/scenario.ts';
import type { Driver } from '../driver.ts';
import { historyOf } from '../generator.ts';
import { SITES, type History } from '../history.ts';
import { explain, play, summaryOf } from '../play.ts';
import { DATA } from '../steps/data.ts';
import { ROLES } from '../steps/roles.ts';
import { SETTINGS } from '../steps/settings.ts';
import { KubernetesSite } from './site.ts';
import { CLUSTER_STEPS } from './steps.ts';

const SELECTED = (process.env['HISTORIES'] ?? '1,2,3').split(',');
const STEPS = 3;

const KUBERNETES: Driver<KubernetesSite> = {
  // In this order, the first seeds feature the steps that only this driver has.
  steps: { ...CLUSTER_STEPS, ...DATA, ...SETTINGS, ...ROLES },
  // Without mutual TLS, a running cluster takes two minutes to enable authentication.
  adapt: (setup) => ({ ...setup, tls: 'mutual', sites: 'one destination' }),
  async createSites(surroundings, stack) {
    const s3 = await startS3(surroundings.directory, await hostAddress());
    stack.defer(() => s3.stop());
    const create = async (name: (typeof SITES)[number]) =>
      new KubernetesSite(name, surroundings, await Namespace.create(name), s3);
    return Promise.all(SITES.map(create));
  },
};

for (const name of isFullRun ? SELECTED : [])
  repeatableTest(`history ${name}`, { concurrent: true }, async () => {
    await prepareCluster();
    const echo = (line: string) => /^\n?#/.test(line) && print(`  ${name}: ${line.trim()}`);
    const isSeed = /^\d+$/.test(name);
    const history = isSeed
      ? await historyOf(KUBERNETES, Number(name), STEPS)
      : (JSON.parse(readFileSync(name, 'utf8')) as History);
    const outcome = await play(KUBERNETES, history, echo);
    assert.ok(outcome.violations.length === 0, outcome.violations[0] && explain(outcome));
    print(`  ok   history ${name}: ${summaryOf(outcome)}`);
  });

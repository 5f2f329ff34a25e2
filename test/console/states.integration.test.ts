// The console, `doctor` and `status` show the same state.
import { expect } from 'vitest';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { createSites, startSites, type Site } from '../support/sites.ts';
import { ConsoleProcess } from './support/console.ts';
import { browserTest, openWindow } from './support/fixture.ts';

const pageOf = async ({ endpoints }: Site, place: string) =>
  (await openWindow(await ConsoleProcess.start(endpoints)))(place);

browserTest('a standby is healthy, and a primary that has stepped down is not', async () => {
  await using sites = await createSites({ members: 1, mode: 'plain' });
  const { east, west } = sites;
  await startSites(sites);
  const stepDownFor = await west.token();
  const standby = await pageOf(west, '#health');
  await standby.sees(/is a standby.*No problems found/, '.verdict.good');
  await standby.misses('unavailable');
  await standby.click('Keys');
  await standby.sees('The cluster is a standby', '.keys-area');
  for (const command of ['doctor', 'status'])
    expect(await west.binnacle(command)).toContain('The cluster is a standby');

  east.write({ standby: { stepDownFor } });
  await eventually('the step-down', async () =>
    (await east.binnacle('status')).includes('The cluster has stepped down'),
  );
  await expect(east.binnacle('doctor')).rejects.toThrow('The cluster has stepped down');
  await (await pageOf(east, '#health')).sees('The cluster has stepped down', '.verdict:not(.good)');
});

// The console shows a snapshot of etcd 3.5 without any cluster.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { Client } from '../../node/src/foundation/client/index.ts';
import { startCluster } from '../support/cluster.ts';
import { oracle } from '../support/oracle.ts';
import { runBinnacle } from '../support/run-binnacle.ts';
import { ConsoleProcess } from './support/console.ts';
import { browserTest, openWindow } from './support/fixture.ts';

const binary = oracle('etcd-3.5');
const LEASE = new URL('../../node/src/tools/console/kubernetes/testdata/lease.pb', import.meta.url);

if (binary === undefined) console.warn('skipped: run test/conformance/build-oracles.sh etcd-3.5');
else
  browserTest('an object that was deleted before or after the snapshot can be read', async () => {
    const cluster = await startCluster({ place: () => ({ launch: () => ({ binary }) }) });
    onTestFinished(() => cluster.stop());
    const file = join(cluster.directory, 'etcd.db');
    using client = new Client({ endpoints: cluster.endpoints });
    for (const name of ['earlier', 'later'])
      await client.put(`/registry/leases/${name}`, readFileSync(LEASE));
    await client.delete('/registry/leases/earlier');
    await runBinnacle(['ctl', `--endpoints=${cluster.endpoints[0]}`, 'snapshot', 'save', file]);
    await cluster.member(0).stop();

    const open = await openWindow(await ConsoleProcess.startIn('.', '--from', file));
    const page = await open(`#keys/${encodeURIComponent('/registry/leases/later')}`);
    await page.sees(/kind: Lease[^]*name: worker-2/, '.value');
    await page.search('Exact key', '/registry/leases/earlier');
    await page.click('Show earlier versions');
    await page.sees(/deleted/, '.history');
    expect(await page.text('.top nav')).toMatch(/^Keys\s+Usage\s+Leases$/);
    for (const tab of ['Keys', 'Usage', 'Leases']) {
      await page.click(tab, '.top');
      await page.sees(
        `This is the snapshot ${file}, revision 4, not a running cluster.`,
        '.source',
      );
    }
  });

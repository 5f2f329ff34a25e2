// Servers that do not know the step-down would serve clients again, for example after a rollback.
import { expect, test } from 'vitest';
import { freePortRange } from '../../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { OTHER_SERVERS } from '../../support/other-servers.ts';
import { startCluster } from '../../support/cluster.ts';
import { run } from '../../support/process.ts';
import { createSites, move, startSites } from '../../support/sites.ts';

const TIMEOUT_MS = 600_000;

test(
  'etcd rejects the data of a cluster that has stepped down, and opens that of its successor',
  { timeout: TIMEOUT_MS },
  async ({ skip }) => {
    const binary = (await OTHER_SERVERS['etcd 3.7']()) ?? skip('etcd 3.7 is not available');
    await using sites = await createSites({ members: 1, mode: 'plain' });
    const { east, west } = sites;
    await startSites(sites);
    await move(east, west);
    for (const site of [east, west]) await site.binnacle('stop');

    const port = await freePortRange(2);
    const flags = [
      `--data-dir=${east.path('members/m1')}`,
      `--listen-client-urls=http://127.0.0.1:${port}`,
      `--advertise-client-urls=http://127.0.0.1:${port}`,
      `--listen-peer-urls=http://127.0.0.1:${port + 1}`,
    ];
    const { code, stdout, stderr } = await run(binary, flags, { timeoutMs: 30_000 });
    expect(code).not.toBe(0);
    expect(stdout + stderr).toContain('99.0');

    await east.binnacle('up', '--detach');
    await eventually('the former primary to report its role', async () =>
      (await east.binnacle('status')).includes('stepped down'),
    );

    const place = () => ({ dataDir: west.path('members/m1'), launch: () => ({ binary }) });
    const successor = await startCluster({ place });
    await successor.stop();
  },
);

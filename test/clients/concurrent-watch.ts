/** JSON clients parse each HTTP chunk on its own, so writes that coincide can end their watch. */
import { join } from 'node:path';
import { install } from '../conformance/client-libraries.ts';
import { EtcdctlCluster } from '../support/etcdctl-cluster.ts';
import { scratchDirectory } from '../support/paths.ts';
import { run } from '../support/process.ts';
import type { Report } from '../support/report.ts';

export async function checkConcurrentWatches(report: Report, binary: string): Promise<void> {
  const gateway = await install('gateway');
  const directory = scratchDirectory('concurrent-watch');
  const cluster = await EtcdctlCluster.start({ binary, directory, members: 1, tls: false });
  const { host } = new URL(cluster.member(0).clientUrl);
  for (const library of ['etcd3gw', 'etcd3-py'])
    await report.test(`${library} watches concurrent writers`, async () => {
      const args = [join(gateway, 'concurrent_watch.py'), library, host];
      const outcome = await run(join(gateway, 'venv/bin/python'), args, { timeoutMs: 120_000 });
      if (outcome.code !== 0) throw new Error(`${outcome.stdout}${outcome.stderr}`);
    });
  await cluster.stop();
}

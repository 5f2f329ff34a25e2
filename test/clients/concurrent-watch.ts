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
  // etcd3-py depends on pyOpenSSL, which etcd3gw's other tests would then use for TLS.
  const installations = { etcd3gw: gateway, 'etcd3-py': await install('python') };
  for (const [library, installation] of Object.entries(installations))
    await report.test(`${library} watches concurrent writers`, async () => {
      const args = [join(gateway, 'concurrent_watch.py'), library, host];
      const outcome = await run(join(installation, 'venv/bin/python'), args, {
        timeoutMs: 120_000,
      });
      if (outcome.code !== 0) throw new Error(`${outcome.stdout}${outcome.stderr}`);
    });
  await cluster.stop();
}

// A kind cluster for the kit test, on a machine without the cluster scripts.
import { spawnSync } from 'node:child_process';
import { createKindCluster, loadArchive } from '../../../infra/kit/kind.ts';
import { succeed } from '../kind/checkout.ts';
import { isolateFromUser } from '../kind/engine.ts';
import { Kubectl } from './kubectl.ts';

/** kind's default. */
const SERVICES = '10.96.0.0/16';

export async function startKindCluster(name: string, keep: boolean) {
  await isolateFromUser(keep, name);
  await createKindCluster(name, 3);
  const kubectl = new Kubectl('default');
  await kubectl.run('wait', '--for=condition=Ready', 'nodes', '--all', '--timeout=180s');
  const fields = '{.spec.podCIDR} {.status.addresses[?(@.type=="InternalIP")].address}';
  const listed = await kubectl.run(
    'get',
    'nodes',
    `-o=jsonpath={range .items[*]}${fields}{"\\n"}{end}`,
  );
  const nodes = listed
    .trim()
    .split('\n')
    .map((line) => line.split(' '));
  // The test's clients run on the host, and connect to the addresses of pods and Services.
  for (const [network, node] of [...nodes, [SERVICES, nodes[0]![1]]]) {
    const route = (verb: string) => [
      ...(process.getuid?.() === 0 ? [] : ['sudo', '-n']),
      ...['ip', 'route', verb, network!, 'via', node!],
    ];
    await succeed('env', route('add'));
    if (!keep) process.on('exit', () => spawnSync('env', route('del')));
  }
  const format = '--format={{.NetworkSettings.Networks.kind.Gateway}}';
  return {
    hostAddress: (await succeed('docker', ['inspect', format, `${name}-control-plane`])).trim(),
    load: (archive: string) => loadArchive(name, archive),
    // It is deleted when the process exits.
    stop: () => Promise.resolve(),
  };
}

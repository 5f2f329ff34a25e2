// A kind cluster for the kit test, with each worker in a zone of its own.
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
  for (const [index, suffix] of ['', '2', '3'].entries()) {
    const zone = `topology.kubernetes.io/zone=zone-${index + 1}`;
    await kubectl.run('label', `node/${name}-worker${suffix}`, zone);
  }
  const controlPlane = `${name}-control-plane`;
  const address = async (field: string): Promise<string> => {
    const format = `--format={{.NetworkSettings.Networks.kind.${field}}}`;
    return (await succeed('docker', ['inspect', format, controlPlane])).trim();
  };
  const table = await succeed('docker', ['exec', controlPlane, 'ip', '-4', 'route']);
  const toPods = [...table.matchAll(/^(\S+\/24) via (\S+)/gm)].map((found) => found.slice(1));
  // The test's clients run on the host, and connect to the addresses of pods and Services.
  const routes = [...toPods, [SERVICES, await address('IPAddress')]];
  const commands = (verb: string) =>
    routes.map(([network = '', node = '']) => [
      ...(process.getuid?.() === 0 ? [] : ['sudo', '-n']),
      ...['ip', 'route', verb, network, 'via', node],
    ]);
  if (!keep) process.on('exit', () => commands('del').map((command) => spawnSync('env', command)));
  for (const command of commands('add')) await succeed('env', command);
  return {
    hostAddress: await address('Gateway'),
    load: (archive: string) => loadArchive(name, archive),
    // It is deleted when the process exits.
    stop: () => Promise.resolve(),
  };
}

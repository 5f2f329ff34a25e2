// Runs the drop-in image in Docker, with the settings that Compose files use for etcd's image.
import assert from 'node:assert/strict';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { run } from '../../support/process.ts';
import { DROP_IN_IMAGE } from './images.ts';
import { succeed } from '../commands.ts';
import { LIMIT_MS } from './node.ts';
import type { Steps } from './cluster.ts';

const CONTAINER = 'etcd';
const VOLUME = 'etcd-data';

const exec = (...command: string[]): Promise<string> =>
  succeed('docker', ['exec', CONTAINER, ...command]);
const env = (...settings: string[]): string[] => settings.flatMap((each) => ['--env', each]);

/** Starts a container, waits for the usual health check, and stops the container after `body`. */
async function withContainer(
  flags: readonly string[],
  command: readonly string[],
  body: () => Promise<unknown>,
): Promise<void> {
  await run('docker', ['rm', '--force', CONTAINER]);
  const names = ['--name', CONTAINER, '--hostname', CONTAINER];
  await succeed('docker', ['run', '--detach', ...names, ...flags, DROP_IN_IMAGE, ...command]);
  try {
    await eventually('a healthy member', () => exec('etcdctl', 'endpoint', 'health'), LIMIT_MS / 5);
    await body();
    await succeed('docker', ['stop', '--time', '60', CONTAINER]);
    assert.equal(await succeed('docker', ['wait', CONTAINER]), '0');
  } catch (error) {
    const { stdout, stderr } = await run('docker', ['logs', '--tail', '10', CONTAINER]);
    throw new Error(`the container logged:\n${stdout}${stderr}`, { cause: error });
  } finally {
    await run('docker', ['rm', '--force', CONTAINER]);
  }
}

/** Data that one container writes to the volume is there for the next. */
async function assertPersists(path: string, flags: string[], command: string[]): Promise<void> {
  await run('docker', ['volume', 'rm', VOLUME]);
  const withVolume = [...flags, '--volume', `${VOLUME}:${path}`];
  await withContainer(withVolume, command, () => exec('etcdctl', 'put', 'key', 'value'));
  await withContainer(withVolume, command, async () => {
    assert.equal(await exec('etcdctl', 'get', 'key'), 'key\nvalue');
  });
}

export const CONTAINER_STEPS: Steps = {
  async "the default command starts a member as root, with etcd's tools and a shell"() {
    await withContainer([], [], async () => {
      assert.equal(await exec('sh', '-c', 'echo $UID $PWD'), '0 /var/lib/etcd');
      const save = 'ETCDCTL_API=3 /usr/local/bin/etcdctl snapshot save saved.db &>/dev/null';
      assert.match(await exec('bash', '-c', `${save} && etcdutl snapshot status saved.db`), / kB/);
      assert.match(await exec('binnacle', 'version'), /^Binnacle Version: /m);
    });
  },

  async 'it runs under a UID without a passwd entry, read-only and without capabilities'() {
    const restricted = ['--user', '60:60', '--read-only', '--cap-drop', 'ALL'];
    await assertPersists('/var/lib/etcd', restricted, []);
  },

  async "Milvus's settings"() {
    const settings = env(
      ...['ETCD_AUTO_COMPACTION_MODE=revision', 'ETCD_AUTO_COMPACTION_RETENTION=1000'],
      ...['ETCD_QUOTA_BACKEND_BYTES=4294967296', 'ETCD_SNAPSHOT_COUNT=50000'],
    );
    const urls = '-advertise-client-urls=http://etcd:2379 -listen-client-urls http://0.0.0.0:2379';
    await assertPersists('/etcd', settings, `etcd ${urls} --data-dir /etcd`.split(' '));
  },

  async "APISIX's settings"() {
    const settings = env(
      ...['ETCD_UNSUPPORTED_ARCH=arm64', 'ETCD_ENABLE_V2=true', 'ETCD_DATA_DIR=/etcd-data'],
      'ETCD_ADVERTISE_CLIENT_URLS=http://0.0.0.0:2379',
      'ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379',
    );
    await assertPersists('/etcd-data', ['--user', 'root', ...settings], []);
  },
};

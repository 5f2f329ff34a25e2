// test/bench/load: workloads for etcd's Go client.
import { join } from 'node:path';
import { cacheDirectory, repositoryDirectory } from './paths.ts';
import { run } from './process.ts';

export const loadBinary = join(cacheDirectory, 'bin', 'load');

export async function buildLoad(): Promise<void> {
  const directory = join(repositoryDirectory, 'test/bench/load');
  const words = ['build', '-C', directory, '-mod=readonly', '-trimpath', '-buildvcs=false'];
  const { code } = await run('go', [...words, '-o', loadBinary, '.'], {
    timeoutMs: 20 * 60_000,
    echo: true,
    env: { CGO_ENABLED: '0', GOWORK: 'off', GOFLAGS: '' },
  });
  if (code !== 0) throw new Error('test/bench/load could not be built');
}

// One member and a backup directory, with the commands that use them. Both end with the test.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { Manifest } from '../../../node/src/operations/backup/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster } from '../../support/cluster.ts';
import { run } from '../../support/process.ts';

export const ZSTD = '--compression=zstd';

export async function backupSite() {
  const cluster = await startCluster();
  const client = new Client({ endpoints: cluster.endpoints });
  onTestFinished(() => (client.close(), cluster.stop()));
  await client.put('filler', 'compressible '.repeat(20_000));
  const directory = join(cluster.directory, 'backups');
  const endpoints = `--endpoints=${cluster.endpoints.join()}`;
  const runWith = (program: string, ...args: string[]) =>
    run(program, [...args, endpoints], { cwd: cluster.directory, timeoutMs: 180_000 });
  const binnacle = (...args: string[]) => runWith(BINARY, ...args);
  const succeeds = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await binnacle(...args);
    expect(code, stdout + stderr).toBe(0);
    return stdout;
  };
  return {
    cluster,
    client,
    directory,
    endpoints,
    runWith,
    binnacle,
    succeeds,
    /** Sets `key` to the value first. */
    backUp: async (value: string, ...flags: string[]): Promise<Manifest> => {
      await client.put('key', value);
      const json = await succeeds('backup', 'run', directory, '--write-out=json', ...flags);
      return (JSON.parse(json) as [Manifest])[0];
    },
    restore: (...flags: string[]) =>
      succeeds('restore', '--from', directory, '--yes=binnacle', ...flags),
    value: async () => (await client.get('key'))?.text(),
    files: (suffix: string): string[] =>
      readdirSync(directory).filter((name) => name.endsWith(suffix)),
  };
}

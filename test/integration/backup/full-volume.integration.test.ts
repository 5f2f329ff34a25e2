// A backup volume with the least space that the manual allows: two copies of the database.
import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadCatalog, openDestination } from '../../../node/src/operations/backup/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { mountSmallDisk, unmount } from '../../support/small-disk.ts';
import { startStub } from './http-stub.ts';
import { kitJson, testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';

const kitFileOf = (path: string) => ({
  ...testKit({ mode: 'plain' }, 1),
  namespace: 'db',
  backup: {
    destination: { kind: 'volume' as const, path },
    retention: { count: 28, days: 7 },
    encryptionKeyFile: '',
    compression: 'none' as const,
    verify: true,
    pruneWhenFull: true,
  },
});

test(
  'backups, restores and undos follow each other, also after a killed job',
  { timeout: 600_000 },
  async ({ skip }) => {
    await using stack = new AsyncDisposableStack();
    const cluster = stack.adopt(await startCluster(), (one) => one.stop());
    using client = new Client({ endpoints: cluster.endpoints });
    for (let i = 0; i < 800; i++) await client.put(`large/${i}`, 'x'.repeat(4_000));
    const [volume = '', kit = '', copy = ''] = ['volume', 'kit.json', 'copy'].map((name) =>
      join(cluster.directory, name),
    );
    writeFileSync(kit, kitJson(kitFileOf(volume)));
    // The job only writes its status there.
    using api = await startStub(({ method }, response) =>
      response.writeHead(method === 'GET' ? 404 : 200).end('{"metadata":{}}'),
    );
    const binnacle = async (args: string[], env = {}): Promise<string> => {
      const { code, stdout, stderr } = await runBinnacle(
        [...args, `--endpoints=${cluster.endpoints.join()}`],
        env,
        180_000,
      );
      expect(code, stdout + stderr).toBe(0);
      return stdout + stderr;
    };
    const backUp = (...flags: string[]) =>
      binnacle(['backup', 'run', ...flags], {
        BINNACLE_KIT_FILE: kit,
        BINNACLE_TEST_KUBERNETES_API: api.url,
      });
    const restore = async (flag: string, value: string): Promise<void> => {
      expect(await binnacle(['restore', '--from', volume, flag, '--yes=binnacle'])).toMatch(
        /warning .* volume is full/,
      );
      expect((await client.get('key'))?.text()).toBe(value);
      const { backups } = await loadCatalog(await openDestination(volume));
      expect(backups.filter(({ verified }) => verified !== null)).toHaveLength(1);
    };
    await client.put('key', 'old');
    await binnacle(['ctl', 'snapshot', 'save', copy]);
    mkdirSync(volume);
    const refusal = mountSmallDisk(volume, Math.ceil(2.2 * statSync(copy).size));
    skip(refusal !== undefined, `a tmpfs cannot be mounted: ${refusal}`);
    stack.defer(() => unmount(volume));

    await backUp();
    // Killed during the copy, before the manifest, and then during the verification.
    const half = new Uint8Array(Math.floor(statSync(copy).size / 2));
    for (const name of ['000000.snapshot-1.part', '000001.snapshot'])
      writeFileSync(join(volume, `20260101T000000Z-${name}`), half);
    await backUp('--skip-verify');
    await backUp();
    await client.put('key', 'new');
    await restore('--in-place', 'old');
    await restore('--undo', 'new');
    await backUp();
    await restore('--undo', 'old');
    expect(readdirSync(volume).filter((name) => /^\d/.test(name))).toHaveLength(4);
  },
);

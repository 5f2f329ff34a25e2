// The temporary member that verifies a backup has all the data and no authentication, so only its
// parent process may connect.
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { get as getPlain } from 'node:http';
import { get as getSecure } from 'node:https';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { withTemporaryMember } from '../../../node/src/operations/backup/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';

const PROGRAM = fileURLToPath(new URL('../../../node/src/tools/cli/main.ts', import.meta.url));
const { argv, execArgv } = process;
let cluster: TestCluster;

/** The temporary member is another instance of the running program. */
beforeAll(async () => {
  process.argv = [process.execPath, PROGRAM];
  process.execArgv = [];
  cluster = await startCluster();
});
afterAll(async () => {
  Object.assign(process, { argv, execArgv });
  await cluster?.stop();
});

/** The HTTP status that a client without a certificate receives. */
function responseOf(url: string): Promise<number | undefined> {
  const get = url.startsWith('https:') ? getSecure : getPlain;
  return new Promise((resolve, reject) => {
    get(`${url}/version`, { rejectUnauthorized: false }, (response) => {
      response.resume();
      resolve(response.statusCode);
    }).once('error', reject);
  });
}

test('a temporary member rejects all other local clients', async () => {
  using source = new Client({ endpoints: cluster.endpoints });
  await source.put('vault', 'secret');
  await withTemporaryMember(source.maintenance.snapshot(), async ({ client, endpoint }) => {
    expect((await client.get('vault'))?.text()).toBe('secret');
    const { members } = await client.cluster.list();
    const urls = [endpoint, ...members.flatMap(({ peerUrls }) => peerUrls)];
    expect(urls).toHaveLength(2);
    for (const url of urls) await expect(responseOf(url), url).rejects.toThrow(/certificate/);
  });
});

test('a damaged page is rejected although the SHA-256 matches', async () => {
  using source = new Client({ endpoints: cluster.endpoints });
  await source.put('account', 'balance=1000');
  const database = (await buffer(source.maintenance.snapshot())).subarray(0, -32);
  database.write('balance=9000', database.indexOf('balance=1000'));
  const snapshot = Readable.from([database, createHash('sha256').update(database).digest()]);
  await expect(withTemporaryMember(snapshot, () => Promise.resolve())).rejects.toMatchObject({
    code: 'Damaged',
    message: expect.stringContaining('checksum mismatch') as string,
  });
});

test.each([
  ['process.kill(process.pid, "SIGKILL"); setInterval(() => {}, 1000);', 'killed by SIGKILL'],
  [
    'console.error("ENOSPC: no space left on device, write"); process.exit(1);',
    'not enough disk space',
  ],
])(
  'an external failure of the temporary member does not mark the backup as bad',
  async (script, said) => {
    const directory = mkdtempSync(join(tmpdir(), 'binnacle-ended-'));
    const program = join(directory, 'program.cjs');
    writeFileSync(program, script);
    process.argv[1] = program;
    try {
      using source = new Client({ endpoints: cluster.endpoints });
      const attempt = withTemporaryMember(source.maintenance.snapshot(), () => Promise.resolve());
      await expect(attempt).rejects.toMatchObject({
        code: 'Member',
        message: expect.stringContaining(said) as string,
      });
    } finally {
      process.argv[1] = PROGRAM;
      rmSync(directory, { recursive: true });
    }
  },
);

test('leases do not expire in a temporary member, where no client renews them', async () => {
  using source = new Client({ endpoints: cluster.endpoints });
  const { id } = await source.leases.grant(5);
  await source.put('instance', 'here', { lease: id });
  await withTemporaryMember(source.maintenance.snapshot(), async ({ client }) => {
    const { ttl } = await client.leases.timeToLive(id);
    expect(ttl).toBeGreaterThan(1_000_000_000);
  });
});

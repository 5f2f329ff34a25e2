// etcd's Go client, with the endpoints of both sites: test/bench/load/move.go.
import { spawnSync } from 'node:child_process';
import { beforeAll, describe, expect, test } from 'vitest';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { buildLoad, loadBinary } from '../../support/load.ts';
import { Background } from '../../support/process.ts';
import { createSites, move, startSites } from '../../support/sites.ts';

const TIMEOUT_MS = 400_000;
/** Long enough for the client to have been sent away by the standby, and to have come back. */
const FOLLOWING_MS = 12_000;
const settings = { clients: { shop: { permissions: [{ prefix: 'shop/', access: 'readwrite' }] } } };
const hasGo = spawnSync('go', ['version']).status === 0;

describe('through a planned move', () => {
  beforeAll(() => (hasGo ? buildLoad() : undefined), TIMEOUT_MS);

  test.for([
    ['mutual', 3],
    ['plain', 1],
  ] as const)(
    'with tls.mode %s and %i members, no write, event or lock is lost',
    { timeout: TIMEOUT_MS },
    async ([mode, members], { skip }) => {
      if (!hasGo) skip('Go is not installed');
      await using sites = await createSites({ members, mode, settings });
      const { east, west, endpoints } = sites;
      await startSites(sites);
      const { user, password, tls } = east.credentials('shop');
      const credentials = tls
        ? [`--cacert=${tls.caFile}`, `--cert=${tls.certFile}`, `--key=${tls.keyFile}`]
        : [`--user=${user}:${password}`];
      const target = [`--endpoints=${endpoints.join()}`, '--prefix=shop/', ...credentials];
      const client = new Background(loadBinary, ['move', ...target]);
      try {
        await client.until((output) => output.includes('ready\n'), 60_000);
        await sleep(FOLLOWING_MS);
        await move(east, west);
        client.write('moved\n');
        const output = await client.until((text) => /^\{.*\}\n/m.test(text), 120_000);
        expect(JSON.parse(/^\{.*/m.exec(output)![0]), output).toMatchObject({
          extra: { clusters: 2, lostWrites: 0, lostEvents: 0, lostLocks: 0 },
        });
      } finally {
        await client.stop();
      }
    },
  );
});

// The drop-ins in docs/tasks/systemd.md, on data that etcd has written. The test expands them as
// systemd does, which does not run in CI.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { BINARY } from '../../support/binary.ts';
import { oracle } from '../../support/oracle.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const etcd = oracle('etcd');
if (etcd === undefined)
  console.warn(`skipped: etcd is not built (test/conformance/build-oracles.sh)`);

const page = readFileSync(new URL('../../../docs/tasks/systemd.md', import.meta.url), 'utf8');
const dropIns = [...page.split('## Migrate an etcd unit')[1]!.matchAll(/```ini\n([^]*?)```/g)].map(
  ([, text]) => text!.replaceAll('\\\n', ' '),
);

describe.skipIf(etcd === undefined)('a unit that is migrated from etcd', () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-systemd-'));
  let clientUrl: string;
  let peerUrl: string;
  const urlFlags = () =>
    `--listen-client-urls ${clientUrl} --advertise-client-urls ${clientUrl} --listen-peer-urls ${peerUrl}`;
  const oldFlags = () => `--name m1 --data-dir ${directory}/data ${urlFlags()}`;

  /**
   * What systemd starts for a drop-in over Debian's unit, with the page's addresses and paths
   * replaced.
   */
  function commandOf(dropIn: string): { args: string[]; env: Record<string, string> } {
    const [, ...args] = /ExecStart=(\S.*)/
      .exec(dropIn)![1]!
      .replace('/var/lib/etcd', `${directory}/data`)
      .replaceAll('http://10.0.0.1:2379', clientUrl)
      .replaceAll('http://10.0.0.1:2380', peerUrl)
      .replace('$DAEMON_ARGS', oldFlags())
      .split(/\s+/);
    const env: Record<string, string> = { ETCD_DATA_DIR: join(directory, 'default') };
    for (const [, name, value] of dropIn.matchAll(/Environment=(\w+)=(.*)/g)) env[name!] = value!;
    return { args, env };
  }

  async function withServer<T>(
    program: string,
    { args, env }: ReturnType<typeof commandOf>,
    use: (client: Client) => Promise<T>,
  ): Promise<T> {
    const server = spawn(program, args, { env: { ...process.env, ...env }, stdio: 'ignore' });
    const exited = once(server, 'exit');
    try {
      await eventually('the member', async () => (await fetch(`${clientUrl}/health`)).ok);
      using client = new Client({ endpoints: [clientUrl] });
      return await use(client);
    } finally {
      server.kill();
      await exited;
    }
  }

  beforeAll(async () => {
    const [clientPort, peerPort] = await freePorts(2);
    clientUrl = `http://127.0.0.1:${clientPort}`;
    peerUrl = `http://127.0.0.1:${peerPort}`;
    const command = { args: oldFlags().split(' '), env: {} };
    await withServer(etcd!, command, (client) => client.put('from', 'etcd'));
  });

  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  test.each([
    ['$DAEMON_ARGS', 0],
    ['ExecStart', 1],
  ])('serves the same data when its flags are in %s', async (_, index) => {
    const found = await withServer(BINARY, commandOf(dropIns[index]!), (client) =>
      client.get('from'),
    );
    expect(found?.text()).toBe('etcd');
  });

  test('exits at every start, instead of serving an empty cluster, when flags were lost', async () => {
    for (const dropIn of dropIns) {
      const { code, stderr } = await runBinnacle(urlFlags().split(' '), commandOf(dropIn).env);
      expect(stderr).toContain(
        `not bootstrapping an empty cluster: ${directory}/default has no data`,
      );
      expect(code).toBe(1);
    }
  });
});

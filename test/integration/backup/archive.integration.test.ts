// `binnacle archive` with real members, a real S3 server and a real etcd.
import { globSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readKeyFile } from '../../../node/src/operations/backup/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster, type ClusterOptions, type TestCluster } from '../../support/cluster.ts';
import { oracle } from '../../support/oracle.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { ArchiverProcess, archivedIn } from './archiver-process.ts';
import { BUCKET, CREDENTIALS, startVersitygw, versitygw } from './versitygw.ts';

const TIMEOUT_MS = 180_000;
const etcd = oracle('etcd');
if (versitygw === undefined || etcd === undefined) {
  console.warn(`skipped: versitygw or etcd is missing (test/conformance/build-oracles.sh)`);
}

async function started(options: ClusterOptions): Promise<TestCluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.stop());
  return cluster;
}

async function leaderOf(cluster: TestCluster, client: Client) {
  return eventually('a leader', async () => {
    for (const member of cluster.members.filter(({ isRunning }) => isRunning)) {
      const { leader, header } = await client.maintenance.status(member.clientUrl);
      if (leader === header.memberId) return member;
    }
    return undefined;
  });
}

test.skipIf(versitygw === undefined)(
  'archives to S3 across a leader failure and its own restart',
  async () => {
    // So few entries stay in memory that the restarted archiver is served from the files.
    const flags = ['--snapshot-count=20', '--snapshot-catchup-entries=5'];
    const cluster = await started({ members: 3, flags });
    const s3 = await startVersitygw(cluster.directory);
    onTestFinished(() => s3.stop());
    const keyFile = join(cluster.directory, 'key');
    writeFileSync(keyFile, 'ab'.repeat(32));
    using client = new Client({ endpoints: cluster.endpoints });
    const args = [
      `s3://${BUCKET}?endpoint=http://127.0.0.1:${s3.port}&pathStyle=true`,
      `--endpoints=${cluster.endpoints.join(',')}`,
      `--encryption-key-file=${keyFile}`,
      '--interval=100ms',
      '--skip-verify',
    ];
    const written: string[] = [];
    const write = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i++) {
        const key = `key-${written.length}`;
        await eventually('a put', () => client.put(key, 'value'));
        written.push(key);
      }
    };
    expect(await cluster.get(cluster.member(0), '/metrics')).not.toMatch(/^binnacle_archive/m);

    using first = new ArchiverProcess(args, CREDENTIALS);
    await first.logged('saved base backup');
    await write(10);
    await (await leaderOf(cluster, client)).kill();
    await write(10);
    await eventually('no lag', async () => (await client.archive.status())?.lagMs === 0);
    expect(await first.stop()).toBe(0);

    await write(60);
    const leader = await leaderOf(cluster, client);
    await eventually('the lag to show', async () =>
      /^binnacle_archive_lag_seconds (?!0$)/m.test(await cluster.get(leader, '/metrics')),
    );
    using second = new ArchiverProcess(args, CREDENTIALS);
    await second.logged('continuing timeline');
    await write(1);
    expect(await second.stop()).toBe(0);

    const [timeline, ...others] = await archivedIn(s3.directory, await readKeyFile(keyFile));
    expect(others).toEqual([]);
    expect([...new Set(timeline?.keys)]).toEqual(written);
    expect(timeline).toMatchObject({ holes: [], bases: [{ reason: 'archive' }] });
    await expect(archivedIn(s3.directory)).rejects.toMatchObject({ code: 'Key' });
  },
  TIMEOUT_MS,
);

test.each([
  ['the archiver', false],
  ['all of its processes', true],
])(
  'a SIGTERM to %s during a verification still uploads the last writes',
  async (_, includesChildren) => {
    const cluster = await started({});
    const directory = join(cluster.directory, 'archive');
    const temporary = join(cluster.directory, 'tmp');
    mkdirSync(temporary);
    using client = new Client({ endpoints: cluster.endpoints });
    const args = [directory, `--endpoints=${cluster.endpoints.join(',')}`];
    using archiver = new ArchiverProcess(args, { TMPDIR: temporary });
    await archiver.logged('saved base backup');
    await eventually('the temporary member to start', () =>
      globSync(join(temporary, 'binnacle-verify-*/log')).some((log) => statSync(log).size > 0),
    );
    await client.put('last', '');

    expect(await archiver.stop({ includesChildren })).toBe(0);
    expect(await archivedIn(directory)).toMatchObject([
      { keys: ['last'], bases: [{ failed: null }] },
    ]);
    expect(globSync(join(temporary, 'binnacle-verify-*'))).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  'requires root, archives no login token, and is turned off by --disable',
  async () => {
    const cluster = await started({ flags: ['--bcrypt-cost=4'] });
    const { endpoints } = cluster;
    const endpoint = cluster.member(0).clientUrl;
    const directory = join(cluster.directory, 'archive');
    const access = [`--endpoints=${endpoint}`, '--user=root:secret'];
    using anonymous = new Client({ endpoints });
    for (const user of ['root', 'app']) await anonymous.auth.addUser(user, 'secret');
    await anonymous.auth.grantRole('root', 'root');
    await anonymous.auth.enable();
    using app = new Client({ endpoints, user: 'app', password: 'secret' });
    using root = new Client({ endpoints, user: 'root', password: 'secret' });
    const read = { fromIndex: 1, maxBytes: 1000 };
    await expect(anonymous.archive.readLog(read, {})).rejects.toMatchObject({ code: 'UserEmpty' });
    await expect(app.archive.readLog(read, {})).rejects.toMatchObject({ code: 'PermissionDenied' });
    await expect(app.archive.disable(endpoint)).rejects.toMatchObject({ code: 'PermissionDenied' });
    const denied = await runBinnacle(['archive', directory, `--endpoints=${endpoint}`]);
    expect(denied).toMatchObject({ code: 1, stderr: expect.stringContaining('user') as string });

    using archiver = new ArchiverProcess([directory, ...access]);
    await archiver.logged('saved base backup');
    await root.put('key', 'value');
    await eventually(
      'verification',
      async () => (await archivedIn(directory))[0]?.bases[0]?.verified ?? undefined,
    );
    expect(await archiver.stop()).toBe(0);
    const logins = (await archivedIn(directory))[0]?.requests.flatMap(
      (one) => one.authenticate ?? [],
    );
    expect(logins).toContainEqual({ name: 'root', password: '', simpleToken: '' });
    expect(logins?.filter(({ simpleToken }) => simpleToken !== '')).toEqual([]);

    expect(await runBinnacle(['archive', '--disable', ...access])).toMatchObject({ code: 0 });
    expect((await runBinnacle(['archive', '--status', ...access])).stdout).toBe('Archive: off\n');
  },
  TIMEOUT_MS,
);

test.skipIf(etcd === undefined)(
  'a member of etcd applies timestamp entries without effect',
  async () => {
    // The shell takes Binnacle's path as $0 and starts etcd instead.
    const launch = () => ({ command: ['sh', '-c', `exec '${etcd}' "$@"`] });
    const cluster = await started({ members: 2, place: (i) => (i === 1 ? { launch } : {}) });
    const [binnacle = '', other = ''] = cluster.endpoints;
    using client = new Client({ endpoints: cluster.endpoints });
    const { memberId } = (await client.maintenance.status(binnacle)).header;
    if ((await leaderOf(cluster, client)).clientUrl === other) {
      await client.maintenance.moveLeader(memberId);
    }
    const directory = join(cluster.directory, 'archive');
    using archiver = new ArchiverProcess([directory, `--endpoints=${other}`, '--skip-verify']);
    await archiver.logged('saved base backup');
    await client.put('a', '1');
    await client.put('b', '2');
    expect(await archiver.stop()).toBe(0);

    expect((await archivedIn(directory))[0]?.keys).toEqual(['a', 'b']);
    await client.count('a', { endpoint: other });
    const [ours, theirs] = await Promise.all(
      cluster.endpoints.map((endpoint) => client.maintenance.hashKv(endpoint)),
    );
    expect(theirs).toMatchObject({ hash: ours?.hash, hashRevision: 3 });
    expect(await client.maintenance.alarms()).toEqual([]);
  },
  TIMEOUT_MS,
);

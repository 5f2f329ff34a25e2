// Follows the backup and recovery pages on a cluster of three members. Only example addresses, paths and times are replaced.
// test/kubernetes/kit/steps/manual.ts runs commands that need Kubernetes, and manual-chart.integration.test.ts those of Helm.
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { formatId } from '../../../node/src/base/index.ts';
import { Client } from '../../../node/src/client/index.ts';
import {
  EXAMPLE_TIME,
  hasTerminal,
  manualBlocks,
  runInTerminal,
  withValues,
} from '../../support/manual.ts';
import { freePorts } from '../../../node/src/platform/testing/ports.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { Running, shellFor, type Shell } from '../../support/shell.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { BUCKET, CREDENTIALS, startVersitygw, versitygw } from './versitygw.ts';

const TIMEOUT_MS = 900_000;
const WAIT_MS = 180_000;
const GOOD = {
  '/config/flags': 'on',
  '/registry/configmaps/shop/web': 'v1',
  '/registry/namespaces/shop': 'v1',
};
const ARCHIVE_HEADINGS = ['Archive continuously', 'Check the archive', 'Check the archive'];

const canRun = versitygw !== undefined && hasTerminal();
if (!canRun)
  console.warn('skipped: following the manual requires versitygw, and script from util-linux');

class Reader {
  readonly remaining = manualBlocks().filter(({ needsKubernetes }) => !needsKubernetes);
  readonly values: Record<string, string> = {};
  readonly cluster: TestCluster;
  readonly isArchiving: boolean;
  readonly shell: Shell;

  constructor(cluster: TestCluster, isArchiving: boolean) {
    this.cluster = cluster;
    this.isArchiving = isArchiving;
    this.shell = shellFor(cluster, CREDENTIALS);
  }

  /** The next block under this heading. */
  take(heading: string): string {
    const at = this.remaining.findIndex((block) => block.heading === heading);
    if (at < 0) throw new Error(`there are no more commands under "${heading}"`);
    return withValues(this.remaining.splice(at, 1)[0]!.commands, this.values);
  }

  follow(heading: string): Promise<string> {
    return runInTerminal(this.take(heading), this.shell);
  }

  start(heading: string): Running {
    return new Running(this.take(heading), this.shell);
  }

  /** With a new client each time, because restores replace the cluster. */
  async use<T>(work: (client: Client) => Promise<T>): Promise<T> {
    using client = new Client({ endpoints: this.cluster.endpoints, timeoutMs: WAIT_MS });
    return await work(client);
  }

  data(): Promise<Record<string, string>> {
    return this.use(dataOf);
  }

  /** Returns a time that restores every earlier write. */
  async untilArchived(): Promise<string> {
    const nowMs = Date.now();
    if (!this.isArchiving) return new Date(nowMs).toISOString();
    return this.use((client) => {
      const archivedTime = async () => {
        await client.put('heartbeat', '');
        const { archivedMs = 0 } = (await client.archive.status()) ?? {};
        return archivedMs > nowMs && new Date(archivedMs).toISOString();
      };
      return eventually('the archive', archivedTime, WAIT_MS);
    });
  }
}

async function dataOf(client: Client): Promise<Record<string, string>> {
  const { kvs } = await client.range('/', { prefix: true });
  return Object.fromEntries(kvs.map((kv) => [kv.keyText(), kv.text()]));
}

async function backUp(reader: Reader): Promise<void> {
  const { directory } = reader.cluster;
  await reader.use(async (client) => {
    for (const [key, value] of Object.entries(GOOD)) await client.put(key, value);
  });
  await reader.untilArchived();
  if (reader.isArchiving) {
    expect(await reader.follow('Check the archive')).toContain('restorable until');
    expect(await reader.follow('Check the archive')).toMatch(/ archive$/m);
    await reader.untilArchived();
  }
  expect(await reader.follow('Back up a cluster')).toMatch(/^verified \S+ in/m);
  const checked = await reader.follow('Check what can be restored');
  expect(checked).toMatch(/ scheduled$/m);
  expect(checked.includes('Verified timeline')).toBe(reader.isArchiving);
  expect(await reader.follow('Delete old backups')).toContain('would delete 0 backups');

  const s3 = await startVersitygw(directory, { region: 'eu-1' });
  reader.values['s3://bucket'] = `s3://${BUCKET}`;
  reader.values['https://s3.example.com'] = `http://127.0.0.1:${s3.port}`;
  await reader.follow('Back up to S3').finally(() => s3.stop());
  expect(readdirSync(join(s3.directory, 'prefix'))).toHaveLength(2);

  await reader.follow('Save a snapshot or export keys');
  expect(readFileSync(join(directory, 'config.ndjson'), 'utf8')).toContain('/config/flags');
}

async function undoMistakes(reader: Reader): Promise<void> {
  reader.values[EXAMPLE_TIME] = await reader.untilArchived();
  await reader.use((client) => client.delete('/', { prefix: true }));
  await reader.use((client) => client.put('/later', 'kept'));
  await reader.untilArchived();
  const changes = reader.follow('Select a point');
  if (reader.isArchiving) expect(await changes).toMatch(/ delete .*\/config\/flags$/m);
  else await expect(changes).rejects.toThrow(/failed:\n[^]*archive/);

  await reader.follow('Restore only some keys');
  expect(await reader.data()).toEqual({ '/config/flags': 'on', '/later': 'kept' });
  await reader.follow('Restore a Kubernetes namespace');
  expect(await reader.data()).toEqual({ ...GOOD, '/later': 'kept' });

  await reader.follow('Restore the whole cluster');
  expect(await reader.data()).toEqual(GOOD);
  // The archiver's next base backup is newer than the safety backup.
  await reader.untilArchived();
  await reader.follow('Undo a restore');
  expect(await reader.data()).toEqual({ ...GOOD, '/later': 'kept' });
  await reader.untilArchived();
}

async function restoreElsewhere(reader: Reader): Promise<void> {
  const [clientPort, ...peerPorts] = await freePorts(4);
  reader.values['10.0.0.1:2379'] = `127.0.0.1:${clientPort}`;
  for (const [i, port] of peerPorts.entries())
    reader.values[`10.0.0.${i + 1}:2380`] = `127.0.0.1:${port}`;
  await using member = reader.start('Restore into a new cluster');
  const read = async () => {
    if (member.hasExited) return member.log;
    using client = new Client({ endpoints: [`http://127.0.0.1:${clientPort}`] });
    return await dataOf(client);
  };
  const latest = reader.isArchiving ? { ...GOOD, '/later': 'kept' } : GOOD;
  expect(await eventually('the restored member', read, WAIT_MS)).toEqual(latest);
  await member.stop('SIGKILL');
  await reader.follow('Restore into a new cluster');
  expect(readdirSync(join(reader.cluster.directory, 'cluster'))).toEqual(['m1', 'm2']);
  expect(await reader.follow('Restore a snapshot file')).toContain('Restored into from-snapshot');
}

async function encrypt(reader: Reader): Promise<void> {
  expect(await reader.follow('Encrypt backups')).toMatch(/^verified \S+ in/m);
  const keys = (await reader.follow('Rotate the key')).match(/ needed\b.*$/gm);
  expect(keys).toEqual([' needed', ' needed: encrypts new data']);
}

async function stopArchiving(reader: Reader, archiver: Running | undefined): Promise<void> {
  await archiver?.stop('SIGTERM');
  if (archiver !== undefined) expect(archiver.log).toContain('archived up to');
  await reader.follow('Stop archiving');
  expect(await reader.use((client) => client.archive.status())).toBeUndefined();
}

async function loseMembers(reader: Reader): Promise<void> {
  const { cluster } = reader;
  const { members } = await reader.use((client) => client.cluster.list());
  reader.values['8e9e05c52164694d'] = formatId(members.find(({ name }) => name === 'm3')!.id);
  await cluster.member(2).stop();
  await cluster.untilHealthy(WAIT_MS);
  expect(await reader.follow('Replace a member')).toContain(
    'ETCD_INITIAL_CLUSTER_STATE="existing"',
  );

  await Promise.all(cluster.members.map((member) => member.kill()));
  rmSync(cluster.member(1).dataDir, { recursive: true });
  reader.values['/var/lib/m1'] = cluster.member(0).dataDir;
  await reader.follow('Recover from quorum loss');
  cluster.member(0).start();
  await cluster.untilHealthy(WAIT_MS);
  expect(await reader.data()).toEqual({ ...GOOD, '/later': 'kept' });
}

describe.skipIf(!canRun)('the commands of the backup and recovery pages work', () => {
  test.concurrent.for([true, false])(
    'archiving: %s',
    { timeout: TIMEOUT_MS },
    async (isArchiving) => {
      // The strict check rejects a change of members for five seconds after each restart.
      const flags = ['--unsafe-no-fsync', '--strict-reconfig-check=false'];
      const cluster = await startCluster({ members: 3, flags, startTimeoutMs: WAIT_MS });
      try {
        const reader = new Reader(cluster, isArchiving);
        await using archiver = isArchiving ? reader.start('Archive continuously') : undefined;
        await backUp(reader);
        await undoMistakes(reader);
        await restoreElsewhere(reader);
        await encrypt(reader);
        await stopArchiving(reader, archiver);
        await loseMembers(reader);
        const skipped = isArchiving ? [] : ARCHIVE_HEADINGS;
        expect(reader.remaining.map(({ heading }) => heading)).toEqual(skipped);
      } finally {
        await cluster.stop();
      }
    },
  );
});

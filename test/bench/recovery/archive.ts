/**
 * What continuous archiving costs, and what it loses in a disaster: three members, 2,000 writes a
 * second, a real S3 server.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { loadArchive } from '../../../node/src/operations/backup/archive/catalog.ts';
import { openDestination } from '../../../node/src/operations/backup/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { ArchiverProcess } from '../../integration/backup/archiver-process.ts';
import {
  BUCKET,
  CREDENTIALS,
  startVersitygw,
  versitygw,
} from '../../integration/backup/versitygw.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { eventually, sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { usageOf } from '../lib/measure.ts';
import type { Cells } from '../lib/table.ts';

const WRITES_PER_SECOND = 2_000;
const MAX_IN_FLIGHT = 1_000;
const ROUNDS = 4;
const ROUND_MS = 10_000;
/** Long enough for the timestamp that an idle cluster archives every five minutes. */
const IDLE_MS = 330_000;

export async function archiveCells(scale: number): Promise<Cells> {
  if (versitygw === undefined) {
    return [['continuous archiving', '', 'skipped: versitygw is not built']];
  }
  const cluster = await startCluster({ members: 3 });
  const s3 = await startVersitygw(cluster.directory);
  const proxy = await countingProxy(s3.port);
  const url = `s3://${BUCKET}?endpoint=http://127.0.0.1:${proxy.port}&pathStyle=true`;
  const flags = [`--endpoints=${cluster.endpoints.join(',')}`, '--interval=500ms', '--skip-verify'];
  const client = new Client({ endpoints: cluster.endpoints });
  const startArchiver = async (): Promise<ArchiverProcess> => {
    const archiver = new ArchiverProcess([url, ...flags], CREDENTIALS);
    await archiver.logged('timeline');
    await eventually('the archive to catch up', async () => {
      const status = await client.archive.status();
      return status?.lagMs === 0 && status.archivedMs > 0;
    });
    return archiver;
  };
  try {
    const cpu = await cpuCells(cluster, client, startArchiver, ROUND_MS * scale);
    using archiver = await startArchiver();
    await sleep(3_000);
    const before = proxy.requests();
    await sleep(IDLE_MS * scale);
    const idle = `${proxy.requests() - before} in ${((IDLE_MS * scale) / 60_000).toFixed(1)} min`;
    const lost = await lostWrites(cluster, client, archiver, s3.directory, ROUND_MS * scale);
    return [
      ['continuous archiving', 'target', 'measured'],
      ['writes lost with all members and disks, 500 ms interval', '≤ the last 1 s', lost],
      ...cpu,
      ['requests to the bucket when idle', '≤ 1 a minute', idle],
    ];
  } finally {
    client.close();
    proxy.close();
    await s3.stop();
    await cluster.stop();
  }
}

/**
 * Rounds with and without archiving alternate on one cluster. Each is compared with both
 * neighbours, which cancels drift.
 */
async function cpuCells(
  cluster: TestCluster,
  client: Client,
  startArchiver: () => Promise<ArchiverProcess>,
  roundMs: number,
): Promise<Cells> {
  const membersUs = (): number =>
    cluster.members.reduce((sum, { pid }) => sum + usageOf(pid).cpuUs, 0);
  const costPerWrite = async (): Promise<number> => {
    const before = membersUs();
    const acknowledged = await write(client, roundMs);
    return (membersUs() - before) / acknowledged.length;
  };
  await write(client, 2 * roundMs);
  const changes: number[] = [];
  let own = '';
  let offBefore = await costPerWrite();
  for (let round = 0; round < ROUNDS; round++) {
    using archiver = await startArchiver();
    const before = usageOf(archiver.pid).cpuUs;
    const on = await costPerWrite();
    const { cpuUs, peakBytes } = usageOf(archiver.pid);
    own = `${((cpuUs - before) / roundMs / 10).toFixed(1)}% of a core, ${Math.round(peakBytes / 2 ** 20)} MiB`;
    await archiver.stop();
    await client.archive.disable(await client.maintenance.leaderEndpoint());
    const offAfter = await costPerWrite();
    changes.push((on / ((offBefore + offAfter) / 2) - 1) * 100);
    offBefore = offAfter;
  }
  const percent = (value: number): string => `${value > 0 ? '+' : ''}${value.toFixed(1)}%`;
  const mean = changes.reduce((sum, change) => sum + change) / ROUNDS;
  return [
    [
      'CPU of the members per write, archiving on',
      '≤ +5%',
      `${percent(mean)} (rounds: ${changes.map(percent).join(', ')})`,
    ],
    ['CPU and peak memory of the archiver', '', own],
  ];
}

/** Kills the members and the archiver under load. */
async function lostWrites(
  cluster: TestCluster,
  client: Client,
  archiver: ArchiverProcess,
  directory: string,
  spanMs: number,
): Promise<string> {
  let killedMs = 0;
  const acknowledged = await write(client, spanMs, async () => {
    killedMs = performance.now();
    archiver[Symbol.dispose]();
    await Promise.all(cluster.members.map((member) => member.kill()));
    client.close();
  });
  const { timelines } = await loadArchive(await openDestination(directory));
  const archived = timelines.at(-1)?.ranges.at(-1)?.to.revision ?? 0;
  const lost = acknowledged.filter(({ revision }) => revision > archived);
  const lostMs = lost.reduce((max, { atMs }) => Math.max(max, killedMs - atMs), 0);
  const rate = Math.round((acknowledged.length * 1000) / spanMs);
  return `the last ${Math.round(lostMs)} ms: ${lost.length} writes at ${rate}/s`;
}

/** Writes at a steady rate, and calls `atEnd` while requests are still in flight. */
async function write(client: Client, spanMs: number, atEnd?: () => Promise<void>) {
  const acknowledged: { revision: number; atMs: number }[] = [];
  const inFlight = new Set<Promise<unknown>>();
  const startedMs = performance.now();
  for (let sent = 0; performance.now() - startedMs < spanMs; await sleep(2)) {
    const due = ((performance.now() - startedMs) * WRITES_PER_SECOND) / 1000;
    for (; sent < due && inFlight.size < MAX_IN_FLIGHT; sent++) {
      const put: Promise<unknown> = client
        .put(`key-${sent % 10_000}`, randomBytes(256))
        .then(({ header }) =>
          acknowledged.push({ revision: header.revision, atMs: performance.now() }),
        )
        .catch(() => {})
        .finally(() => inFlight.delete(put));
      inFlight.add(put);
    }
  }
  await atEnd?.();
  await Promise.all(inFlight);
  return acknowledged;
}

async function countingProxy(targetPort: number) {
  let requests = 0;
  const server = createServer((incoming, response) => {
    requests++;
    const { method, url: path, headers } = incoming;
    const outgoing = request({ host: '127.0.0.1', port: targetPort, method, path, headers });
    outgoing.on('response', (result) => {
      result.pipe(response.writeHead(result.statusCode ?? 502, result.headers));
    });
    outgoing.on('error', () => response.destroy());
    incoming.on('error', () => outgoing.destroy()).pipe(outgoing);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port, // it listens on TCP
    requests: () => requests,
    close: () => server.close().closeAllConnections(),
  };
}

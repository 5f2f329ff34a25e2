/**
 * The command line against months of one-second segments that were never deleted. A stub of S3
 * computes their names on demand.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ArchivedCluster } from '../../../node/src/operations/recovery/testing/archived-cluster.ts';
import {
  DAY_SECONDS,
  LongArchive,
  pointAtSecond,
} from '../../../node/src/operations/recovery/testing/long-archive.ts';
import { sizeText } from '../../../node/src/foundation/base/index.ts';
import { scratchDirectory, serverBinary } from '../../support/paths.ts';
import type { Cells } from '../lib/table.ts';

const PRINT_USAGE = `process.on('exit',()=>console.log(JSON.stringify(process.resourceUsage())))`;

export async function longArchiveCells(): Promise<Cells> {
  const cells = [['undeleted one-second segments', 'CPU', 'peak memory', 'listings']];
  for (const days of [7, 90]) {
    const archive = await withRealEnd(days);
    const server = await serve(archive);
    const { port } = server.address() as AddressInfo; // it listens on TCP
    const url = `s3://bucket?endpoint=http://127.0.0.1:${port}&pathStyle=true&region=us-east-1`;
    const directory = scratchDirectory('bench-long-archive');
    const restore = ['restore', '--from', url, '--data-dir', join(directory, 'data')];
    for (const [title, args] of [
      ['backup list', ['backup', 'list', url]],
      ['restore', restore],
    ] as const) {
      archive.requests = 0;
      const usage = await usageOf(args);
      cells.push([`${title}, ${days} days`, ...usage, String(archive.requests)]);
    }
    server.close();
    rmSync(directory, { recursive: true });
  }
  return cells;
}

async function withRealEnd(days: number): Promise<LongArchive> {
  const archive = await LongArchive.create(days);
  const cluster = await ArchivedCluster.start(archive);
  const seconds = days * DAY_SECONDS;
  cluster.state.appliedIndex = cluster.log.lastIndex = pointAtSecond(seconds).index;
  await cluster.archive(seconds + 1, {
    id: '0002-00000000',
    reason: 'gap',
    previous: '0001-00000000',
  });
  cluster.put('key', 'value');
  await cluster.upload(seconds + 2);
  await cluster.stop();
  return archive;
}

async function usageOf(args: readonly string[]): Promise<string[]> {
  const env = {
    ...process.env,
    NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(PRINT_USAGE)}`,
    AWS_ACCESS_KEY_ID: 'bench',
    AWS_SECRET_ACCESS_KEY: 'bench',
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  const { stdout } = await promisify(execFile)(serverBinary, args, { env });
  const usage = JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as NodeJS.ResourceUsage;
  const seconds = (usage.userCPUTime + usage.systemCPUTime) / 1e6;
  return [`${seconds.toFixed(1)} s`, sizeText(usage.maxRSS * 1024)];
}

/** ListObjectsV2 and GetObject. */
async function serve(archive: LongArchive): Promise<Server> {
  const list = async (query: URLSearchParams): Promise<string> => {
    const limit = Number(query.get('max-keys'));
    const after = query.get('continuation-token') ?? query.get('start-after') ?? '';
    const objects = await archive.openListing()(after, limit);
    const contents = objects.map(
      ({ name, bytes, modifiedAtMs }) =>
        `<Contents><Key>${name}</Key><Size>${bytes}</Size><LastModified>${new Date(modifiedAtMs).toISOString()}</LastModified></Contents>`,
    );
    const next = `<IsTruncated>${objects.length === limit}</IsTruncated><NextContinuationToken>${objects.at(-1)?.name}</NextContinuationToken>`;
    return `<ListBucketResult><Name>bucket</Name>${next}${contents.join('')}</ListBucketResult>`;
  };
  const server = createServer(({ url = '' }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://127.0.0.1');
    const stored = archive.objects.get(pathname.slice('/bucket/'.length));
    if (searchParams.has('list-type')) void list(searchParams).then((text) => response.end(text));
    else response.writeHead(stored === undefined ? 404 : 200).end(stored?.bytes);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

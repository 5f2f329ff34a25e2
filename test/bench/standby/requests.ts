/** The requests that a primary and its standby send to S3, and what they would cost in a month. */
import { rmSync } from 'node:fs';
import { request } from 'node:http';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { startStub } from '../../integration/backup/http-stub.ts';
import { BUCKET, CREDENTIALS, startVersitygw } from '../../integration/backup/versitygw.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { createSites } from '../../support/sites.ts';
import type { Cells } from '../lib/table.ts';

/** Covers three checks of the archive, and at least two merges or idle timestamps. */
const MEASURED_SECONDS = 720;
/** Polling slows down within this time. */
const SETTLING_MS = 45_000;
const WRITE_INTERVAL_MS = 100;
const MONTH_SECONDS = 30 * 86_400;
/** S3 Standard in us-east-1. Deletions are free. */
const DOLLARS_PER_THOUSAND = { LIST: 0.005, PUT: 0.005, GET: 0.0004 };
const KINDS = ['LIST', 'PUT', 'GET'] as const;

export async function requestCells(): Promise<Cells> {
  const rows = await Promise.all([
    measure('idle', '1s', false),
    measure('busy', '1s', true),
    measure('busy, uploads every 5 s', '5s', true),
  ]);
  return [['Source', 'Sender', ...KINDS, 'A month'], ...rows.flat()];
}

async function measure(title: string, interval: string, isBusy: boolean): Promise<string[][]> {
  await using stack = new AsyncDisposableStack();
  const directory = scratchDirectory('bench-requests');
  stack.defer(() => rmSync(directory, { recursive: true }));
  const s3 = stack.adopt(await startVersitygw(directory), (server) => server.stop());
  const counter = async () => stack.use(await startCounter(s3.port));
  const senders = { archiver: await counter(), primary: await counter(), standby: await counter() };
  const { archiver, primary, standby } = senders;
  const { east, west } = stack.use(
    await createSites({ members: 3, mode: 'plain', env: CREDENTIALS }),
  );
  east.write({
    backup: { continuous: true, archive: { interval }, destination: archiver.destination('east') },
  });
  west.write({
    backup: { continuous: true, destination: standby.destination('west') },
    standby: { from: { destination: standby.destination('east'), cluster: 'east' } },
  });
  await east.binnacle('up', '--detach');
  // A new cluster with this setting would start as a standby.
  const from = { destination: primary.destination('west'), cluster: 'west' };
  await east.edit({ standby: { from } });
  await west.binnacle('up', '--detach');
  await west.catchUpWith(east);
  using client = new Client(east.credentials());
  const run = async (durationMs: number): Promise<void> => {
    for (const endMs = performance.now() + durationMs; performance.now() < endMs;) {
      if (isBusy) await client.put('key', 'value');
      await sleep(WRITE_INTERVAL_MS);
    }
  };
  await run(SETTLING_MS);
  for (const { counts } of Object.values(senders)) counts.clear();
  await run(MEASURED_SECONDS * 1000);
  return Object.entries(senders).map(([name, { counts }]) => {
    const countOf = (kind: string): number => counts.get(kind) ?? 0;
    const dollars = KINDS.reduce(
      (sum, k) => sum + (countOf(k) * DOLLARS_PER_THOUSAND[k]) / 1000,
      0,
    );
    const monthly = (dollars * MONTH_SECONDS) / MEASURED_SECONDS;
    return [title, name, ...KINDS.map((kind) => `${countOf(kind)}`), `$${monthly.toFixed(2)}`];
  });
}

/** A proxy that counts requests by the kind that S3 bills. */
async function startCounter(port: number) {
  const counts = new Map<string, number>();
  const proxy = await startStub((incoming, response) => {
    const { method = '', url: path = '', headers } = incoming;
    const isListing = method === 'GET' && /[?&](list-type|uploads)\b/.test(path);
    const kind = isListing ? 'LIST' : ({ POST: 'PUT', HEAD: 'GET' }[method] ?? method);
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
    const forwarded = request({ host: '127.0.0.1', port, method, path, headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
    );
    incoming.pipe(forwarded.on('error', () => response.destroy()));
  });
  const destination = (name: string) => ({
    kind: 's3',
    s3: { bucket: BUCKET, prefix: `${name}/`, endpoint: proxy.url, forcePathStyle: true },
  });
  return { ...proxy, counts, destination };
}

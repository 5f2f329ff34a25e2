// The S3 client against a server that fails for a while, or rejects credentials that were valid
// before.
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import type { Destination } from './destination.ts';
import { openDestination } from './open-destination.ts';
import { readSnapshot } from '../read-backup.ts';
import { manifestAt, sha256Of } from '../testing/manifests.ts';

const CONTENT = 'the content of an object';
const LISTING = `<ListBucketResult><Name>b</Name><IsTruncated>false</IsTruncated>${['a', 'b']
  .map((key) => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`)
  .join('')}</ListBucketResult>`;

beforeEach(() => {
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'tester');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'secret');
});
afterEach(() => vi.unstubAllEnvs());

async function open(respond: RequestListener, outageMs = 60_000): Promise<Destination> {
  const server = createServer(respond).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo; // it listens on TCP
  const destination = await openDestination(`s3://b?endpoint=http://127.0.0.1:${port}`, outageMs);
  onTestFinished(() => {
    destination.close();
    server.close().closeAllConnections();
  });
  return destination;
}

function fail(response: ServerResponse, status: number, code: string): void {
  response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
}

type Fault = (response: ServerResponse, body: string) => void;

/** Succeeds once, then gives each fault to one request. It ignores ranges. */
async function failing(faults: Fault[]): Promise<Destination> {
  let isReady = false;
  const destination = await open(({ url = '' }, response) => {
    const body = url.includes('list-type') ? LISTING : CONTENT;
    const fault = isReady ? faults.shift() : undefined;
    if (fault === undefined) response.end(body);
    else fault(response, body);
  });
  await destination.prepare();
  isReady = true;
  return destination;
}

const names = async (destination: Destination): Promise<string[]> =>
  (await destination.openListing()('', Infinity)).map(({ name }) => name);

test.each<[string, Fault]>([
  ['408', (response) => response.writeHead(408).end()],
  ["a proxy's 524", (response) => response.writeHead(524).end('<html>timeout<br></html>')],
  ['a reset', (response) => response.destroy()],
  ['something other than HTTP', (response) => response.socket?.end('garbage')],
  [
    'half a body',
    (response, body) => {
      response.writeHead(200, { 'content-length': body.length });
      response.write(body.slice(0, body.length / 2), () => response.destroy());
    },
  ],
])('every kind of read survives %s', async (_, fault) => {
  const faults = [fault];
  const destination = await failing(faults);
  expect(await names(destination)).toEqual(['a', 'b']);
  faults.push(fault);
  expect(Buffer.from(await destination.get('a')).toString()).toBe(CONTENT);
  faults.push(fault);
  const stored = { bytes: CONTENT.length, sha256: sha256Of(CONTENT) };
  const manifest = manifestAt('2026-11-21T00:00:00Z', {
    data: { object: 'a', ...stored },
    snapshot: stored,
  });
  expect(await text(readSnapshot(destination, manifest, undefined, 1))).toBe(CONTENT);
  expect(faults).toEqual([]);
});

test('a listing that a proxy has cut short is not taken for complete', async () => {
  const cut: Fault = (response, body) =>
    response.end(body.slice(0, body.lastIndexOf('<Contents>')));
  expect(await names(await failing([cut]))).toEqual(['a', 'b']);
});

test('an outage is waited out beyond the usual attempts', async () => {
  const down: Fault = (response) => fail(response, 503, 'ServiceUnavailable');
  const destination = await failing(Array.from({ length: 6 }, () => down));
  expect(await names(destination)).toEqual(['a', 'b']);
});

test('an outage that lasts is reported, and a permanent error is not retried', async () => {
  let status = 524;
  let requests = 0;
  const destination = await open((_, response) => {
    requests++;
    fail(response, status, 'Broken');
  }, 50);
  await expect(destination.get('a')).rejects.toThrow('Broken');
  for (status of [400, 403, 501, 507]) {
    requests = 0;
    await expect(destination.get('a')).rejects.toThrow('Broken');
    // The credentials are read again once.
    expect(requests).toBe(status === 403 ? 2 : 1);
  }
});

test.each([
  [400, 'ExpiredToken'],
  [403, 'InvalidAccessKeyId'],
])('the credentials file is read again after %i %s', async (status, code) => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-credentials-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'credentials');
  vi.stubEnv('AWS_ACCESS_KEY_ID', undefined);
  vi.stubEnv('AWS_PROFILE', undefined);
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', file);
  let valid = '';
  const rotate = (id: string): void => {
    writeFileSync(file, `[default]\naws_access_key_id=${id}\naws_secret_access_key=example\n`);
    valid = id;
  };
  const written: string[] = [];
  const destination = await open((request, response) => {
    void buffer(request).then((body) => {
      if (!request.headers.authorization?.includes(`=${valid}/`))
        return fail(response, status, code);
      written.push(body.toString());
      return void response.end();
    });
  }, 0);
  const put = (content: string) => destination.put('a', Buffer.from(content));
  rotate('FIRST');
  await put('1');
  rotate('SECOND');
  await Promise.all([put('2'), put('2')]);
  valid = 'THIRD';
  await expect(put('rejected')).rejects.toThrow(code);
  rotate('THIRD');
  await vi.waitFor(() => put('3'), 60_000);
  expect(written).toEqual(['1', '2', '2', '3']);
});

test('deleting a missing object succeeds although the server responds with 404, unless the bucket is missing', async () => {
  let code = 'NoSuchKey';
  const destination = await open((_, response) => fail(response, 404, code));
  await destination.remove('a');
  code = 'NoSuchBucket';
  await expect(destination.remove('a')).rejects.toThrow('the bucket does not exist');
});

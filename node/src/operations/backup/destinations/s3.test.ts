// The S3 client against slow, strict and misconfigured servers.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CloudDestination } from './cloud-destination.ts';
import { s3FailureOf } from './s3-errors.ts';
import { s3Service } from './s3.ts';
import { parseS3Url } from './s3-url.ts';

const SILENCE_TIMEOUT_MS = 1_000;
const MIB = 1 << 20;

let server: Server;
let destination: CloudDestination | undefined;
let respond: (request: IncomingMessage, response: ServerResponse) => Promise<void> | void;

beforeEach(async () => {
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'tester');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'secret');
  server = createServer((request, response) => void respond(request, response));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
});

afterEach(() => {
  vi.unstubAllEnvs();
  destination?.close();
  server.closeAllConnections();
  server.close();
});

function open(silenceMs = 60_000, bucket = 'backups'): CloudDestination {
  const { port } = server.address() as AddressInfo; // it listens on TCP
  const place = parseS3Url(`s3://${bucket}/shop?endpoint=http://127.0.0.1:${port}&partSizeMiB=5`);
  return (destination = new CloudDestination(s3Service(place), { silenceMs, firstDelayMs: 1 }));
}

async function* bytes(length: number): AsyncGenerator<Uint8Array, void, undefined> {
  yield await Promise.resolve(Buffer.alloc(length));
}

test('a request without a response is retried', async () => {
  let requests = 0;
  respond = (_, response) => {
    if (++requests !== 2) response.end('manifest');
  };
  const bucket = open(SILENCE_TIMEOUT_MS);
  await bucket.get('a');
  expect(Buffer.from(await bucket.get('a')).toString()).toBe('manifest');
});

test("a request is signed again with the server's time if the clocks differ", async () => {
  const serverTime = new Date(Date.now() + 400 * 86_400_000);
  respond = ({ headers }, response) => {
    response.setHeader('date', serverTime.toUTCString());
    if (String(headers['x-amz-date']).startsWith(String(serverTime.getUTCFullYear())))
      response.end('manifest');
    else response.writeHead(403).end('<Error><Code>RequestTimeTooSkewed</Code></Error>');
  };
  expect(Buffer.from(await open().get('a')).toString()).toBe('manifest');
});

test('an upload whose input fails is aborted, and the error is that of the input', async () => {
  const methods: string[] = [];
  respond = async (request, response) => {
    await buffer(request);
    methods.push(request.method!);
    const started =
      '<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>';
    response.setHeader('etag', '"1"').end(request.method === 'POST' ? started : '');
  };
  async function* failing() {
    yield* bytes(11 * MIB);
    throw new Error('the member stopped');
  }
  await expect(open().write('a', failing())).rejects.toThrow(/^the member stopped$/);
  expect(methods).toEqual(['POST', 'PUT', 'PUT', 'DELETE']);
});

test('an interrupted manifest read is retried, so that one failure does not fail the listing', async () => {
  let requests = 0;
  respond = (_, response) => {
    response.writeHead(200, { 'content-length': 8 });
    if (++requests > 1) response.end('manifest');
    else response.write('mani', () => response.destroy());
  };
  expect(Buffer.from(await open().get('a')).toString()).toBe('manifest');
});

test('a stalled download fails with an error and can be resumed', async () => {
  respond = (_, response) => {
    response.writeHead(200, { 'content-length': 10 });
    response.write('12345');
  };
  const received: string[] = [];
  const download = async (): Promise<void> => {
    for await (const piece of open(SILENCE_TIMEOUT_MS).read('a', 0))
      received.push(Buffer.from(piece).toString());
  };
  await expect(download()).rejects.toThrow('the request timed out');
  expect(received).toEqual(['12345']);
});

test('every write has an MD5, which buckets with Object Lock require', async () => {
  const written: string[] = [];
  respond = async (request, response) => {
    const body = await buffer(request);
    const query = new URL(request.url ?? '', 'http://any').searchParams;
    if (request.method === 'PUT') {
      const md5 = createHash('md5').update(body).digest('base64');
      if (request.headers['content-md5'] !== md5) {
        response.writeHead(400).end('<Error><Code>InvalidRequest</Code></Error>');
        return;
      }
      written.push(`${query.get('partNumber') ?? 'whole'}: ${body.length}`);
      response.setHeader('etag', `"${md5}"`);
    }
    if (query.has('uploads')) {
      const fields = '<Bucket>backups</Bucket><Key>shop/a</Key><UploadId>1</UploadId>';
      response.end(`<InitiateMultipartUploadResult>${fields}</InitiateMultipartUploadResult>`);
    } else if (request.method === 'POST') {
      response.end('<CompleteMultipartUploadResult><Key>a</Key></CompleteMultipartUploadResult>');
    } else response.end();
  };
  const bucket = open();
  await bucket.put('a', Buffer.from('manifest'));
  await bucket.write('a', bytes(1));
  await bucket.write('a', bytes(6 * MIB));
  expect(written.sort()).toEqual(['1: 5242880', '2: 1048576', 'whole: 1', 'whole: 8']);
});

test('an endpoint that is not S3 is distinguished from an empty bucket and from a rejection', async () => {
  respond = (_, response) => {
    response.setHeader('content-type', 'text/html');
    response.end('<html><title>Console</title></html>');
  };
  await expect(open().prepare()).rejects.toThrow('the endpoint is not an S3 API');
  await expect(open().openListing()('', Infinity)).rejects.toThrow('the endpoint is not an S3 API');
  respond = (_, response) => {
    response.writeHead(308, { location: 'https://127.0.0.1/' }).end('<html></html>');
  };
  await expect(open().prepare()).rejects.toThrow('a redirect (HTTP 308)');
});

test('only backup uploads are aborted, on every page of the listing', async () => {
  const uploadOf = (key: string, at = '2026-01-01T00:00:00.000Z') =>
    `<Upload><Key>${key}</Key><UploadId>1</UploadId><Initiated>${at}</Initiated></Upload>`;
  const ours = 'shop/20261121T071825Z-7f3a01.snapshot';
  const pages = [
    `<IsTruncated>true</IsTruncated><NextKeyMarker>shop/2</NextKeyMarker><NextUploadIdMarker>1</NextUploadIdMarker>
     ${uploadOf('shop/film.mkv')}${uploadOf('shop/other/20261121T071825Z-7f3a01.snapshot')}`,
    `<IsTruncated>false</IsTruncated>${uploadOf(ours)}${uploadOf(`${ours}.sealed`, new Date().toISOString())}`,
  ];
  const aborted: string[] = [];
  respond = (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://any');
    if (request.method === 'DELETE') {
      aborted.push(pathname);
      response.writeHead(204).end();
      return;
    }
    const page = pages[searchParams.get('key-marker') === 'shop/2' ? 1 : 0];
    response.end(`<ListMultipartUploadsResult>${page}</ListMultipartUploadsResult>`);
  };
  expect(await open().sweep(async () => 0)).toBe(0);
  expect(await open().sweep(async () => Date.now())).toBe(1);
  expect(aborted).toEqual([`/backups/${ours}`]);
});

test('an upload succeeds even if its final response is lost', async () => {
  let isDone = false;
  respond = async (request, response) => {
    await buffer(request);
    const query = new URL(request.url ?? '', 'http://any').searchParams;
    if (request.method === 'HEAD') {
      if (isDone) response.setHeader('content-length', 6 * MIB);
      response.writeHead(isDone ? 200 : 404).end();
    } else if (query.has('uploads')) {
      response.end(
        '<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>',
      );
    } else if (request.method === 'PUT') response.setHeader('etag', '"1"').end();
    else if (request.method === 'POST' && !isDone) {
      isDone = true;
      response.destroy();
    } else response.writeHead(404).end('<Error><Code>NoSuchUpload</Code></Error>');
  };
  await open().write('a', bytes(6 * MIB));
  await expect(open().write('a', bytes(7 * MIB))).rejects.toThrow('NoSuchUpload');
});

test.each([
  [
    { code: 'AccessDenied', status: 403 },
    'User: arn:aws:iam::1:user/b is not authorized to perform: kms:GenerateDataKey on resource: arn:aws:kms:eu-1:1:key/k',
    ['KMS key cannot be used', 'kms:GenerateDataKey on resource: arn:aws:kms:eu-1:1:key/k'],
  ],
  [
    { code: 'AccessDenied', status: 403 },
    'Access Denied by bucket policy',
    ['the credentials need s3:ListBucket', 'Access Denied by bucket policy'],
  ],
  [
    { code: 'EntityTooLarge', status: 400 },
    'Your proposed upload exceeds the maximum allowed size',
    ['lower partSizeMiB', 'exceeds the maximum allowed size'],
  ],
  [
    { code: 'InvalidRequest', status: 400 },
    'The bucket takes nothing without a tag',
    ['takes nothing without a tag (InvalidRequest)'],
  ],
])(
  'the error for %o includes the server’s message',
  async ({ code, status }, message, expected) => {
    respond = (_, response) => {
      response
        .writeHead(status)
        .end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);
    };
    const failed = open().put('a', Buffer.from('x'));
    for (const words of expected) await expect(failed).rejects.toThrow(words);
  },
);

test('an unknown CA suggests NODE_EXTRA_CA_CERTS rather than a Node option', () => {
  const error = Object.assign(
    new Error(
      'unable to verify the first certificate; if the root CA is installed locally, try running Node.js with --use-system-ca',
    ),
    { code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' },
  );
  const { message, hint } = s3FailureOf(
    error,
    parseS3Url('s3://b?endpoint=https://s3.example.com'),
  );
  expect(hint).toContain('set NODE_EXTRA_CA_CERTS to the CA file');
  expect(message).not.toContain('--use-system-ca');
});

test('a directory bucket is listed in order, without the parameters that it rejects', async () => {
  vi.stubEnv('AWS_S3_DISABLE_EXPRESS_SESSION_AUTH', 'true');
  respond = ({ url = '', headers, method }, response) => {
    if (url.includes('start-after') || 'content-md5' in headers) response.statusCode = 501;
    const isFirst = !url.includes('continuation-token');
    const rows = [...(isFirst ? 'cd' : 'ba')].map(
      (key) => `<Contents><Key>shop/${key}</Key></Contents>`,
    );
    const more = `<IsTruncated>${isFirst}</IsTruncated><NextContinuationToken>2</NextContinuationToken>`;
    response.end(
      method === 'GET' ? `<ListBucketResult>${more}${rows.join('')}</ListBucketResult>` : '',
    );
  };
  const bucket = open(undefined, 'backups--use1-az4--x-s3');
  await bucket.put('a', Buffer.from('manifest'));
  expect((await bucket.openListing()('a', 2)).map(({ name }) => name)).toEqual(['b', 'c']);
});

// What every destination must do, against a directory and a server for each storage service.
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { openDestination, type Destination } from '../../../node/src/operations/backup/index.ts';
import { ImmutableError } from '../../../node/src/operations/backup/errors.ts';
import { startCuttingProxy } from '../../support/cutting-proxy.ts';
import { startForwardProxy } from './forward-proxy.ts';
import { startStub } from './http-stub.ts';
import { startRetentionProxy } from './retention-proxy.ts';
import { AZURE, GCS, S3, STORE_ENVIRONMENT, available, sasToken, type Store } from './stores.ts';

const MIB = 1 << 20;
/** Two parts. */
const LARGE = randomBytes(17 * MIB);
const directory = mkdtempSync(join(tmpdir(), 'binnacle-contract-'));

const DIRECTORY: Store = {
  name: 'a directory',
  missing: undefined,
  start: async () => ({ port: 0, stop: async () => {} }),
  urlOf: (_, prefix) => join(directory, 'directory', prefix),
};

const text = async (bytes: Promise<Uint8Array>) => Buffer.from(await bytes).toString();
const namesIn = async (destination: Destination, after = '', limit = 1_000) =>
  (await destination.openListing()(after, limit)).map(({ name }) => name);

function setEnv(variables: Record<string, string>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe.for(available(DIRECTORY, S3, AZURE, GCS))('$name', (store) => {
  let port = 0;

  beforeAll(async () => {
    const server = await store.start(directory);
    port = server.port;
    return () => server.stop();
  }, 150_000);

  async function open(
    prefix: string,
    via = port,
    bucket?: string,
    variables = {},
  ): Promise<Destination> {
    setEnv({ ...STORE_ENVIRONMENT, ...variables });
    const destination = await openDestination(store.urlOf(via, prefix, bucket));
    onTestFinished(() => {
      destination.close();
      vi.unstubAllEnvs();
    });
    await destination.prepare();
    return destination;
  }

  test('an object is stored, replaced and removed', async () => {
    const destination = await open('a b&c/ü');
    await destination.put('object', Buffer.from('first'));
    await destination.put('object', new TextEncoder().encode(' second').subarray(1));
    await destination.write('empty', Readable.from([]));
    expect(await text(destination.get('object'))).toBe('second');
    expect(await text(destination.get('empty'))).toBe('');
    const [empty, object] = await destination.openListing()('', 10);
    expect([empty, object]).toMatchObject([
      { name: 'empty', bytes: 0 },
      { name: 'object', bytes: 6 },
    ]);
    expect(Math.abs(object!.modifiedAtMs - Date.now())).toBeLessThan(600_000);
    await destination.remove('object');
    await destination.remove('object');
    await expect(destination.get('object')).rejects.toMatchObject({ code: 'NotFound' });
    await expect(buffer(destination.read('object', 0))).rejects.toMatchObject({ code: 'NotFound' });
  });

  test('a listing starts after any name, in order, without the objects of other prefixes', async () => {
    const own = await open('list');
    const nested = await open('list/m');
    const sibling = await open('list-2');
    const names = ['1.json', '1.json.accepted', 'log-1', 'log-2', 'm-1', 'm0', 'pause-1', 'z'];
    for (const name of names.toReversed())
      await Promise.all([own, nested, sibling].map((each) => each.put(name, Buffer.from(name))));
    for (const after of ['', '1', 'log-', 'log-~', ...names])
      for (const limit of [1, 3, 1_000])
        expect(await namesIn(own, after, limit), `${limit} after ${after}`).toEqual(
          names.filter((name) => name > after).slice(0, limit),
        );
  });

  test('a large object is invisible until it is complete, and is read from any offset', async () => {
    const destination = await open('large');
    async function* content() {
      yield LARGE;
      expect(await namesIn(destination)).toEqual([]);
    }
    await destination.write('object', content());
    for (const from of [0, 16 * MIB - 1])
      expect((await buffer(destination.read('object', from))).equals(LARGE.subarray(from))).toBe(
        true,
      );
  });

  test("an abandoned upload keeps the previous object, and reports the source's own error", async () => {
    const destination = await open('abandoned');
    await destination.put('object', Buffer.from('previous'));
    const failure = new Error('the member has failed');
    async function* content() {
      yield LARGE;
      throw failure;
    }
    await expect(destination.write('object', content())).rejects.toBe(failure);
    expect(await destination.sweep(async () => Date.now())).toBe(0);
    expect(await namesIn(destination)).toEqual(['object']);
    expect(await text(destination.get('object'))).toBe('previous');
  });

  test('two archivers can write the same name at once', async () => {
    const writers = [await open('twice'), await open('twice')];
    const name = 'timeline-0001-00000000.json';
    const contents = ['a', 'b'].map((letter) => letter.repeat(100_000));
    await Promise.all(writers.map((each, i) => each.put(name, Buffer.from(contents[i]!))));
    expect(contents.includes(await text(writers[0]!.get(name)))).toBe(true);
  });

  if (store === DIRECTORY) return;

  test('under a retention policy, an object is written once, and removed when its lock has expired', async () => {
    using policy = await startRetentionProxy(store, port);
    const destination = await open('immutable', policy.port);
    await destination.put('small', Buffer.from('first'));
    await destination.write('large', Readable.from([LARGE]));
    await expect(destination.write('small', Readable.from([LARGE]))).rejects.toThrow(
      ImmutableError,
    );
    for (const name of ['small', 'large']) {
      await expect(destination.put(name, Buffer.from('second'))).rejects.toThrow(ImmutableError);
      await expect(destination.remove(name)).rejects.toThrow(ImmutableError);
    }
    expect(await text(destination.get('small'))).toBe('first');
    policy.isDenied = () => true;
    await expect(destination.put('new', Buffer.from(''))).rejects.not.toThrow(ImmutableError);
    policy.isLocked = () => false;
    await destination.remove('large');
    expect(await namesIn(destination)).toEqual(['small']);
  });

  test('transfers survive a broken connection', async () => {
    const proxy = await startCuttingProxy(port);
    onTestFinished(() => proxy.close());
    const destination = await open('cut', proxy.port);
    proxy.cutAfter('up', 3 * MIB);
    await destination.write('object', Readable.from([LARGE]));
    proxy.cutAfter('down', 3 * MIB);
    expect(LARGE.equals(await destination.get('object'))).toBe(true);
    proxy.cutAfter('down', 3 * MIB);
    await expect(buffer(destination.read('object', 0))).rejects.toMatchObject({
      code: 'Destination',
    });
    expect(proxy.cuts).toBe(3);
  });

  test('every kind of request is repeated when it is throttled', async () => {
    const seen = new Set<string>();
    using throttle = await startStub((incoming, response) => {
      const { method, url: path, headers } = incoming;
      const identity = `${method} ${path} ${headers['content-range']}`;
      if (!seen.delete(identity)) {
        seen.add(identity);
        return void incoming
          .resume()
          .on('end', () => response.writeHead(store === GCS ? 429 : 503).end());
      }
      const forwarded = request({ host: '127.0.0.1', port, method, path, headers }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
      );
      incoming.pipe(forwarded);
    });
    const destination = await open('throttled', throttle.port);
    await destination.write('large', Readable.from([LARGE]));
    await destination.remove('large');
    await destination.put('small', Buffer.from('value'));
    expect(await text(destination.get('small'))).toBe('value');
    expect(await namesIn(destination)).toEqual(['small']);
  });

  test('a missing bucket, or a web page, is not an empty destination', async () => {
    await expect(open('a', port, 'none')).rejects.toThrow(/the (bucket|container) does not exist/);
    using page = await startStub((_, response) => response.end('<html><body>Log in</body></html>'));
    await expect(open('a', page.port)).rejects.toMatchObject({ code: 'Destination' });
  });

  test('requests use HTTP_PROXY', async () => {
    using proxy = await startForwardProxy('backup:p@ss');
    setEnv({
      ...STORE_ENVIRONMENT,
      HTTP_PROXY: `backup:p%40ss@${proxy.address}`,
      NO_PROXY: '',
      no_proxy: '',
      http_proxy: '',
    });
    onTestFinished(() => void vi.unstubAllEnvs());
    const destination = await openDestination(store.urlOf(port, 'proxied'));
    await destination.write('object', Readable.from([LARGE]));
    const uploaded = proxy.receivedBytes();
    expect(uploaded).toBeGreaterThan(LARGE.length);
    await destination.get('object');
    expect(proxy.receivedBytes()).toBeGreaterThan(uploaded);
    destination.close();
  });

  if (store !== AZURE) return;

  test('a SAS token works, and a wrong key or a missing permission is explained', async () => {
    const withToken = (token: string) => ({
      AZURE_STORAGE_KEY: '',
      AZURE_STORAGE_SAS_TOKEN: token,
    });
    const destination = await open('sas', port, undefined, withToken(`?${sasToken('rwl')}`));
    await destination.put('object', Buffer.from('value'));
    expect(await text(destination.get('object'))).toBe('value');
    const denied = String(await destination.remove('object').catch((error: unknown) => error));
    expect(denied).toContain('the permissions read, write, delete and list');
    expect(denied).not.toContain('sig=');
    await expect(
      open('sas', port, undefined, { AZURE_STORAGE_KEY: btoa('wrong') }),
    ).rejects.toThrow('credentials');
  });
});

// Faults that the emulators cannot produce.
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { afterEach, expect, test, vi } from 'vitest';
import { CloudDestination } from './cloud-destination.ts';
import type { CloudClient } from './cloud-service.ts';
import { sourceEnvironment } from './credential-variables.ts';

const rejection = (status: number) => Object.assign(new Error(`HTTP ${status}`), { status });

function destinationWith(connect: () => Partial<CloudClient>, outageMs = 0): CloudDestination {
  const service = {
    label: 'gs://backups',
    where: 'bucket backups',
    prefix: '',
    // Each test calls only what it provides.
    connect: async () => ({ remove: async () => {}, ...connect() }) as CloudClient,
    failureOf(error: unknown) {
      const { status = 0, message } = error as Error & { status?: number };
      return { status, message, code: '', isMissing: false, hint: undefined };
    },
  };
  return new CloudDestination(service, { outageMs, silenceMs: 20, firstDelayMs: 0 });
}

afterEach(() => void vi.restoreAllMocks());

test.for([
  [400, 1],
  [500, 6],
  [429, 12],
] as const)('a request that fails with %d is sent %d times', async ([status, attempts]) => {
  const put = vi.fn(() => Promise.reject(rejection(status)));
  await expect(destinationWith(() => ({ put })).put('a', Buffer.alloc(1))).rejects.toThrow(
    `HTTP ${status}`,
  );
  expect(put).toHaveBeenCalledTimes(attempts);
});

test('a restore waits for the end of an outage', async () => {
  let failures = 20;
  const put = async () => {
    if (failures-- > 0) throw new Error('ECONNREFUSED');
  };
  const destination = destinationWith(() => ({ put }), 3_600_000);
  await destination.remove('a');
  await destination.put('a', Buffer.alloc(1));
  expect(failures).toBe(-1);
});

test('a stalled request is canceled and repeated, and a stalled download fails', async () => {
  const signals: AbortSignal[] = [];
  const body = new Readable({ read() {} });
  const destination = destinationWith(() => ({
    put: (_key, _bytes, signal) => new Promise((resolve) => signals.push(signal) > 1 && resolve()),
    download: async () => ({ body, isRange: false }),
  }));
  await destination.remove('a');
  await destination.put('a', Buffer.alloc(1));
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
  await expect(buffer(destination.read('a', 0))).rejects.toThrow('timed out');
  expect(body.destroyed).toBe(true);
});

test('a request that always stalls fails after three attempts, also if it is the first', async () => {
  const list = vi.fn(() => new Promise<never>(() => {}));
  await expect(destinationWith(() => ({ list })).prepare()).rejects.toThrow('without progress');
  expect(list).toHaveBeenCalledTimes(3);
});

test('a download is correct even if a proxy ignores its range', async () => {
  const body = Readable.from([Buffer.from('abc'), Buffer.from('def')]);
  const destination = destinationWith(() => ({ download: async () => ({ body, isRange: false }) }));
  expect(String(await buffer(destination.read('a', 4)))).toBe('ef');
});

test('credentials are read again when they are rejected', async () => {
  let key = 'old';
  const destination = destinationWith(() => {
    const loaded = key;
    return { put: () => (loaded === key ? Promise.resolve() : Promise.reject(rejection(403))) };
  });
  await destination.put('a', Buffer.alloc(1));
  key = 'new';
  vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 2_000);
  await expect(destination.put('a', Buffer.alloc(1))).resolves.toBeUndefined();
});

test("the credentials of bootstrap.from replace the pod's own, even of another kind", () => {
  const own = { AZURE_STORAGE_KEY: 'own', AWS_ACCESS_KEY_ID: 'own' };
  expect(sourceEnvironment(own)).toEqual(own);
  const source = sourceEnvironment({ ...own, BOOTSTRAP_AZURE_STORAGE_SAS_TOKEN: 'source' });
  expect(source).toMatchObject({ AZURE_STORAGE_SAS_TOKEN: 'source' });
  expect(source).not.toHaveProperty('AZURE_STORAGE_KEY');
  for (const name of ['AWS_ACCESS_KEY_ID', 'GOOGLE_APPLICATION_CREDENTIALS'])
    expect(sourceEnvironment({ ...own, [`BOOTSTRAP_${name}`]: 'source' })[name]).toBe('source');
});

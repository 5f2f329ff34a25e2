import { expect, test } from 'vitest';
import { runLoad, type Load } from './load.ts';

const LOAD: Load = {
  prefix: 'load/',
  keyBytes: 256,
  valueBytes: 1024,
  clients: 5,
  puts: 40,
  putsPerSecond: Infinity,
  durationMs: Infinity,
  signal: new AbortController().signal,
};

/** Accepts puts, and fails every tenth. */
function fakeClient() {
  const keys: Uint8Array[] = [];
  const put = async (key: Uint8Array) => {
    keys.push(key);
    if (keys.length % 10 === 0) throw new Error('no space');
  };
  return { keys, client: { put } };
}

test('writes the requested number of distinct keys and counts errors', async () => {
  const { keys, client } = fakeClient();
  const { errors } = await runLoad([client], LOAD);
  expect(new Set(keys.map((key) => Buffer.from(key).toString('hex'))).size).toBe(40);
  for (const key of keys) {
    expect(key).toHaveLength('load/'.length + 256);
    expect(Buffer.from(key).toString('latin1')).toMatch(/^load\//);
  }
  expect(errors).toEqual(new Map([['no space', 4]]));
});

test('puts do not exceed the requested rate', async () => {
  const { keys, client } = fakeClient();
  await runLoad([client], { ...LOAD, puts: Infinity, putsPerSecond: 50, durationMs: 400 });
  expect(keys.length).toBeGreaterThan(0);
  expect(keys.length).toBeLessThanOrEqual(20);
});

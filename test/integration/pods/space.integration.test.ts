// A database that is full of history: the members reclaim space one at a time, and writes resume
// automatically.
import { afterEach, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { TestStatefulSet } from '../../support/pods.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const QUOTA_BYTES = 16 * 1024 * 1024;
const RETENTION = ['--auto-compaction-mode=revision', '--auto-compaction-retention=1'];

let set: TestStatefulSet;
let client: Client;

async function begin(...flags: string[]): Promise<void> {
  set = new TestStatefulSet('127.0.79', [`--quota-backend-bytes=${QUOTA_BYTES}`, ...flags]);
  client = new Client({ endpoints: set.members(3).map((pod) => pod.clientUrl) });
  await set.begin(3);
  await set.untilReady(3);
}

afterEach(async () => {
  client.close();
  await set.end();
});

const metric = async (name: string): Promise<number> => {
  const texts = await Promise.all(
    set.members(3).map(async ({ host }) => (await fetch(`http://${host}:2381/metrics`)).text()),
  );
  const values = texts.map((text) => new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1]);
  return values.reduce((sum, value) => sum + Number(value ?? 0), 0);
};

/** Each member's file size as a fraction of the quota. */
const fileShares = (): Promise<number[]> =>
  Promise.all(
    set
      .members(3)
      .map(async (pod) => (await client.maintenance.status(pod.clientUrl)).dbSize / QUOTA_BYTES),
  );

const untilRecovered = (times: number): Promise<boolean> =>
  eventually(
    `recovery ${times}`,
    async () => (await metric('binnacle_space_recoveries_total')) === times,
  );

test('recovers from NOSPACE automatically, even if the database soon fills up again', async () => {
  await begin(...RETENTION);
  const value = 'x'.repeat(1_000_000);
  const fill = async () => {
    for (let i = 0; i < 30; i++) await client.put('big', value);
  };
  for (const times of [1, 2]) {
    await expect(fill()).rejects.toThrow('database space exceeded');
    await untilRecovered(times);
    // Members commit at different times, so their file sizes differ. Writes do not wait for a
    // member that could still shrink.
    expect(Math.max(...(await fileShares()))).toBeLessThanOrEqual(0.9);
    expect((await client.get('big'))?.text() === value).toBe(true);
    await client.put('big', value);
    expect(await client.maintenance.alarms()).toEqual([]);
  }
  expect(set.events.map(({ reason }) => reason)).not.toContain('DatabaseFull');
}, 180_000);

test('reclaims space for a large write that is rejected well below the quota', async () => {
  await begin(...RETENTION, `--max-request-bytes=${QUOTA_BYTES / 2}`);
  while (Math.min(...(await fileShares())) < 0.6) await client.put('history', 'x'.repeat(20_000));
  const large = 'x'.repeat(7_000_000);
  await expect(client.put('large', large)).rejects.toThrow('database space exceeded');
  await untilRecovered(1);
  expect(Math.max(...(await fileShares()))).toBeLessThan(0.1);
  expect(await metric('binnacle_auto_defragmentations_total')).toBe(3);
  await client.put('large', large);
  expect((await client.get('large'))?.text() === large).toBe(true);
}, 180_000);

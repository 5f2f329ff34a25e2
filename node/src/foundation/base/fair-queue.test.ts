import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { FairQueue } from './fair-queue.ts';

const from = (remoteAddress: string) => ({ remoteAddress, onCancel: () => () => {} });

/** Jobs that the test completes manually. */
function setUp(count: number) {
  const turns = new FairQueue(count);
  const started: string[] = [];
  const ends: (() => void)[] = [];
  /** The letter of a job's name is its client's address. */
  const bring = (name: string): Promise<string> => {
    return turns.run(from(`${name.charAt(0)}:1`), async () => {
      started.push(name);
      await new Promise<void>((resolve) => ends.push(resolve));
      return name;
    });
  };
  return { turns, started, ends, bring };
}

test('limits concurrency and serves owners round-robin', async () => {
  const { started, ends, bring } = setUp(2);
  const all = ['a1', 'a2', 'a3', 'a4', 'b1', 'c1', 'b2'].map(bring);
  await turn();
  expect(started).toEqual(['a1', 'a2']);
  for (let ended = 0; ended < all.length; ended++) {
    ends[ended]?.();
    await turn();
    expect(started).toHaveLength(Math.min(all.length, ended + 3));
  }
  expect(started).toEqual(['a1', 'a2', 'a3', 'b1', 'c1', 'a4', 'b2']);
  expect(await Promise.all(all)).toEqual(['a1', 'a2', 'a3', 'a4', 'b1', 'c1', 'b2']);
});

test('a failed job frees its slot', async () => {
  const { turns } = setUp(1);
  const failing = turns.run(from('a:1'), () => Promise.reject(new Error('broken')));
  const next = turns.run(from('a:1'), () => Promise.resolve('done'));
  await expect(failing).rejects.toThrow('broken');
  expect(await next).toBe('done');
});

test('the connections of one address take turns, and together get the turns of one client', async () => {
  const queue = new FairQueue(1);
  const started: string[] = [];
  const addresses = ['a:1', 'a:1', 'a:1', 'a:1', 'a:2', 'a:3', 'b:1', 'b:1'];
  await Promise.all(addresses.map((one) => queue.run(from(one), async () => started.push(one))));
  expect(started).toEqual(['a:1', 'a:1', 'b:1', 'a:2', 'b:1', 'a:3', 'a:1', 'a:1']);
});

test('the job of a canceled call leaves the queue without running', async () => {
  const { turns, started, ends, bring } = setUp(1);
  const first = bring('a1');
  let cancel = (): void => {};
  const onCancel = (callback: () => void) => ((cancel = callback), () => {});
  const canceled = turns.run({ remoteAddress: 'b:1', onCancel }, async () => started.push('b1'));
  void bring('c1');
  cancel();
  await expect(canceled).rejects.toMatchObject({ code: 'Canceled' });
  ends[0]?.();
  await first;
  await turn();
  expect(started).toEqual(['a1', 'c1']);
});

import { expect, test } from 'vitest';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { SharedText } from './shared-text.ts';

const TEXT_MS = 4;

test('concurrent requests share one text, and later ones wait for the next', async () => {
  const clock = new FakeClock();
  let made = 0;
  const text = new SharedText(() => {
    clock.advance(TEXT_MS);
    return Promise.resolve(`text ${++made}`);
  }, clock);
  expect(await Promise.all(Array.from({ length: 700 }, () => text.get()))).toEqual(
    new Array<string>(700).fill('text 1'),
  );
  const later = [text.get(), text.get()];
  await clock.run(8 * TEXT_MS, 1);
  expect(made).toBe(1);
  await clock.run(2 * TEXT_MS, 1);
  expect(await Promise.all(later)).toEqual(['text 2', 'text 2']);
});

test('a failure does not affect the next request', async () => {
  let isBroken = true;
  const make = (): Promise<string> =>
    isBroken ? Promise.reject(new Error('broken')) : Promise.resolve('whole');
  const text = new SharedText(make, new FakeClock());
  await expect(text.get()).rejects.toThrow('broken');
  isBroken = false;
  expect(await text.get()).toBe('whole');
});

test('one text that took a minute does not block the next for nine', async () => {
  const clock = new FakeClock();
  let made = 0;
  const text = new SharedText(() => {
    if (made++ === 0) clock.advance(60_000);
    return Promise.resolve('text');
  }, clock);
  await text.get();
  void text.get();
  await clock.run(3_000, 100);
  expect(made).toBe(2);
});

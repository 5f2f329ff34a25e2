import { expect, test } from 'vitest';
import { Listeners } from './listeners.ts';

test('adding a listener keeps the earlier ones', () => {
  const listeners = new Listeners<number, string>();
  const calls: string[] = [];
  listeners.emit(0, 'unheard');
  listeners.add((count, text) => calls.push(`first ${count} ${text}`));
  listeners.add((count, text) => calls.push(`second ${count} ${text}`));
  listeners.emit(1, 'a');
  expect(calls).toEqual(['first 1 a', 'second 1 a']);
});

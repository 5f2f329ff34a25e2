import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { withProgress } from './progress.ts';

async function* pieces(pauseMs: number): AsyncGenerator<Uint8Array, void, undefined> {
  for (let i = 0; i < 3; i++) {
    await sleep(pauseMs);
    yield new Uint8Array(1000);
  }
}

async function copy(isTTY: boolean, pauseMs: number, totalBytes?: number) {
  const written: string[] = [];
  const terminal = { isTTY, write: (text: string | Uint8Array) => written.push(String(text)) > 0 };
  let bytes = 0;
  const content = withProgress(pieces(pauseMs), { title: 'saving', totalBytes, terminal });
  for await (const piece of content) bytes += piece.length;
  return { bytes, written };
}

test('a terminal shows the progress, and the line is erased afterwards', async () => {
  const { bytes, written } = await copy(true, 300, 4000);
  expect(bytes).toBe(3000);
  expect(written[0]).toMatch(/saving: [23]\.0 kB of 4\.0 kB, (50|75) %, .*\/s, [\d.]+ s left$/);
  expect(written.at(-1)).toBe('\r\x1b[K');
});

test('without a total, it shows the bytes transferred', async () => {
  const { written } = await copy(true, 300);
  expect(written[0]).toMatch(/saving: [23]\.0 kB, .*\/s$/);
});

test('nothing is written without a terminal', async () => {
  expect(await copy(false, 300, 4000)).toEqual({ bytes: 3000, written: [] });
});

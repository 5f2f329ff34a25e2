import { expect, test } from 'vitest';
import { realClock } from '../../../foundation/platform/index.ts';
import { TestLog } from '../testing/archives.ts';
import { MemoryDestination } from '../testing/memory-destination.ts';
import { LogStream } from './log-stream.ts';

test('a burst of more than a segment after an idle timestamp is uploaded', async () => {
  const log = new TestLog();
  const tail = log.timestamp(1_000);
  log.timestamp(1_100);
  for (let i = 0; i < 12; i++) log.put(`key-${i}`, 'x'.repeat(1024 ** 2));
  const end = log.timestamp(1_200);
  const read = ({ index }: { index: number }) =>
    Promise.resolve({ entries: log.entries.slice(index - 1, index + 3), appliedIndex: end.index });
  const context = {
    clock: realClock,
    destination: new MemoryDestination(),
    key: () => Promise.resolve(undefined),
    source: { read },
  };

  const stream = new LogStream(context, '0001-00000000', tail, () => {});
  for (let steps = 0; steps < 5; steps++) await stream.step();
  expect(stream.tail).toEqual(end);
});

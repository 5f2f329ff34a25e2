import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { endedChildrenCpuUs, used } from './measure.ts';

const usage = (cpuUs: number, peakBytes: number) => ({ cpuUs, peakBytes });

test('CPU and disk are what was used in between, memory is the peak of all processes', () => {
  const before = new Map([
    [1, usage(100, 7)],
    [2, usage(50, 5)],
  ]);
  const after = new Map([
    [1, usage(130, 9)],
    [2, usage(60, 5)],
  ]);
  expect(
    used({ processes: before, writtenBytes: 10 }, { processes: after, writtenBytes: 30 }),
  ).toEqual({ cpuUs: 40, writtenBytes: 20, peakBytes: 14 });
});

test('a process that started meanwhile counts from nothing, one that ended does not count', () => {
  const before = { processes: new Map([[1, usage(100, 7)]]), writtenBytes: 0 };
  const after = { processes: new Map([[2, usage(20, 3)]]), writtenBytes: 0 };
  expect(used(before, after)).toMatchObject(usage(20, 3));
});

test('the CPU of a child counts once it has exited', ({ skip }) => {
  skip(process.platform !== 'linux', "the benchmarks read CPU times from Linux's /proc");
  const burn =
    'const us = () => process.cpuUsage().user + process.cpuUsage().system; while (us() < 200_000); us()';
  const beforeUs = endedChildrenCpuUs();
  const reportedUs = Number(execFileSync(process.execPath, ['--print', `${burn}.toString()`]));
  const ratio = (endedChildrenCpuUs() - beforeUs) / reportedUs;
  expect(ratio).toBeGreaterThan(0.8);
  expect(ratio).toBeLessThan(5);
});

import { expect, test } from 'vitest';
import { memoryReport, speedReport } from './check-report.ts';

const GOOD = {
  putsPerSecond: 135.2,
  slowestSeconds: 0.5,
  deviationSeconds: 0.1,
  errors: new Map<string, number>(),
  busy: 0,
};
const errors = new Map([['no space', 3]]);

test('a result at the limits passes', () => {
  expect(speedReport(GOOD, 150)).toEqual({
    passed: true,
    lines: [
      'PASS: Throughput is 136 writes/s',
      'PASS: Slowest request took 0.500000s',
      'PASS: Stddev is 0.100000s',
      'PASS',
    ],
  });
});

test.each([
  [{ putsPerSecond: 134.5 }, 'FAIL: Throughput too low: 135 writes/s'],
  [{ slowestSeconds: 0.51 }, 'Slowest request took too long: 0.510000s'],
  [{ deviationSeconds: 0.11 }, 'Stddev too high: 0.110000s'],
  [{ errors }, 'FAIL: ERROR(no space) -> 3'],
])('%o alone fails the check', (change, line) => {
  const { passed, lines } = speedReport({ ...GOOD, ...change }, 150);
  expect(lines).toContain(line);
  expect([passed, lines.at(-1)]).toEqual([false, 'FAIL']);
});

test('memory is reported only if every key was written', () => {
  expect(memoryReport(GOOD, 1.5 * 2 ** 20).lines).toEqual([
    'PASS: Approximate system memory used : 1.50 MB.',
  ]);
  expect(memoryReport({ ...GOOD, errors }, 1)).toEqual({
    passed: false,
    lines: ['FAIL: too many errors', 'FAIL: ERROR(no space) -> 3'],
  });
});

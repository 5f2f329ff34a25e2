import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readmeFile, type Results } from '../lib/results.ts';
import { FAILED, type Figures } from '../lib/statistics.ts';
import type { Row } from '../lib/table.ts';
import { allWorkloads } from '../workloads/all.ts';
import { withUnit } from './finding.ts';
import { page } from './page.ts';
import { ENTRIES, publishedWorkloads } from './published.ts';
import { withFigures } from './readme.ts';

const row = (name: string, ours: Figures, etcd: Figures): Row => ({
  name,
  rounds: [{ ours: { operations: 1, ...ours }, etcd: { operations: 1, ...etcd } }],
});

const resultsOf = (...rows: Row[]): Results => ({
  commit: 'abc',
  uncommitted: [],
  date: '2026-01-01',
  machine: 'two cores',
  versions: { binnacle: '1', node: '2', etcd: '3' },
  scale: 1,
  rows,
});

test('each published entry is a different workload', () => {
  expect(new Set(publishedWorkloads(allWorkloads())).size).toBe(ENTRIES.length);
});

test('etcd wins with a higher rate or a lower cost, but not by a small difference', () => {
  const text = page(
    resultsOf(
      row('put-256b-1m-plain-100c', { perSecond: 50, cpuUs: 30 }, { perSecond: 100, cpuUs: 10 }),
      row(
        'put-256b-1m-plain-1000c',
        { perSecond: 200, cpuUs: 104 },
        { perSecond: 100, cpuUs: 100 },
      ),
    ),
  );
  const section = text.slice(
    text.indexOf('## Where etcd wins'),
    text.indexOf('## Behind kube-apiserver'),
  );
  expect(section).toContain(
    'Of 4 comparisons, etcd is more than 5% better in 2, and Binnacle in 1',
  );
  expect(section.match(/^\| Put.*/gm)).toEqual([
    '| Put, 100 clients | CPU per request | 30.0 µs | 10.0 µs | 3.00 |',
    '| Put, 100 clients | Requests per second | 50.0 | 100 | 0.50 |',
  ]);
});

test('a failure is listed, and the figure of the other server is still shown', () => {
  const rounds = [{ ours: { operations: 1, actionMs: 2000 }, etcd: FAILED }];
  const text = page(resultsOf({ name: 'large-hashkv', rounds }));
  expect(text).toContain('**Failed:** HashKV, 10 GB (etcd, round 1)');
  expect(text).toContain('| HashKV, 10 GB | Duration | 2.00 s | – | – | – | 0 |');
});

test('the page and the README warn about a scaled or uncommitted run', () => {
  const results = { ...resultsOf(), scale: 0.1, uncommitted: ['a.ts'] };
  for (const text of [page(results), withFigures(readFileSync(readmeFile, 'utf8'), results)])
    expect(text).toMatch(/0\.1 times the stated sizes.*uncommitted changes to a\.ts/s);
});

test('the README follows the results, and needs its markers', () => {
  const readme = readFileSync(readmeFile, 'utf8');
  const results = resultsOf(row('apiserver-failover-3m', { gapMs: 123 }, { gapMs: 246 }));
  expect(withFigures(readme, results)).toContain('| 123 ms | 246 ms | 0.50 |');
  expect(() => withFigures('# Binnacle', results)).toThrow('README.md must contain');
});

test.each([
  ['cpuUs', 0.5, '0.50 µs'],
  ['cpuUs', 120_000, '120 ms'],
  ['fileBytes', 3 * 2 ** 30, '3.00 GiB'],
  ['nodes', 25_000, '25,000'],
])('%s of %d is shown as %s', (figure, value, expected) => {
  expect(withUnit(figure, value)).toBe(expected);
});

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { page } from '../report/page.ts';
import { withFigures } from '../report/readme.ts';
import { isSameCode, startingResults } from './provenance.ts';
import { jsonOf, pageFile, readmeFile, readResults, type Results } from './results.ts';

const HINT = 'run `npm run bench -- --report`';

test('the figures in README.md are those of the results', () => {
  const readme = readFileSync(readmeFile, 'utf8');
  expect(readme, HINT).toBe(withFigures(readme, readResults()));
});

test.each([readmeFile, pageFile])(
  'a ratio in %s is the quotient of the figures in its row',
  (file) => {
    const row = /^\|.*\| ([\d,.]+)( \S+|) \| ([\d,.]+)\2 \| ([\d.]+) \|$/gm;
    const rows = [...readFileSync(file, 'utf8').matchAll(row)];
    const numberOf = (cell = ''): number => Number(cell.replaceAll(',', ''));
    expect(rows.length).toBeGreaterThan(5);
    for (const [text, ours, , etcd, ratio] of rows)
      expect(Math.abs(numberOf(ratio) - numberOf(ours) / numberOf(etcd)), text).toBeLessThan(
        0.501 * 10 ** -(ratio?.split('.')[1]?.length ?? 0),
      );
  },
);

test('latest.md is generated from the results', () => {
  expect(readFileSync(pageFile, 'utf8'), HINT).toBe(page(readResults()));
});

const stored: Results = {
  commit: 'abc',
  uncommitted: [],
  date: '2026-01-01',
  machine: 'two cores',
  versions: { binnacle: '1', node: '2', etcd: '3' },
  scale: 1,
  rows: [{ name: 'a', rounds: [{ ours: { cpuUs: 1.23456789, p99Ms: NaN }, etcd: {} }] }],
};

test('a stored figure has six digits, and is omitted if it is not a number', () => {
  expect(JSON.parse(jsonOf(stored))).toEqual({
    ...stored,
    rows: [{ name: 'a', rounds: [{ ours: { cpuUs: 1.23457 }, etcd: {} }] }],
  });
});

const start = (now: Partial<Results>, ...flags: string[]): Results =>
  startingResults({ ...stored, ...now }, stored, {
    allowsDirty: flags.includes('dirty'),
    shouldResume: flags.includes('resume'),
    shouldRestart: flags.includes('restart'),
  });

test('results of the same commit are only discarded on request', () => {
  expect(start({ commit: 'def' }).rows).toEqual([]);
  expect(() => start({})).toThrow('already has results');
  expect(start({}, 'restart').rows).toEqual([]);
  expect(start({ date: '2026-01-02' }, 'resume')).toEqual(stored);
});

test.each([{ commit: 'def' }, { scale: 0.1 }, { machine: 'other' }])(
  'a run with %j cannot resume',
  (now) => {
    expect(() => start(now, 'resume')).toThrow(`cannot resume: the ${Object.keys(now).join()}`);
  },
);

test('the code is the same after a commit of documentation, but not of a source file', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'binnacle-provenance-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const settings = ['user.name=test', 'user.email=test@example.com', 'commit.gpgsign=false'];
  const git = (...args: string[]) =>
    execFileSync('git', [...settings.flatMap((each) => ['-c', each]), ...args], {
      cwd,
      encoding: 'utf8',
    });
  const commit = (file: string) => {
    writeFileSync(join(cwd, file), '');
    git('add', file);
    git('commit', '--quiet', '--message', file);
    return git('rev-parse', 'HEAD').trim();
  };
  git('init', '--quiet');
  const measured = commit('a.ts');
  commit('README.md');
  mkdirSync(join(cwd, 'test'));
  commit('test/simulator.ts');
  expect(isSameCode(measured, cwd)).toBe(true);
  expect(isSameCode('0123456789ab', cwd)).toBe(false);
  commit('b.ts');
  expect(isSameCode(measured, cwd)).toBe(false);
});

test('uncommitted changes are rejected, or recorded', () => {
  const now = { uncommitted: ['a.ts'] };
  expect(() => start(now, 'restart')).toThrow('uncommitted changes in a.ts');
  expect(start(now, 'dirty', 'restart').uncommitted).toEqual(['a.ts']);
  expect(start(now, 'dirty', 'resume').uncommitted).toEqual(['a.ts']);
});

// Every test runs in some phase of .ci/run, and GitHub's workflow runs every phase.
import { execFileSync } from 'node:child_process';
import { matchesGlob } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import config, { FULL_RUN_FILES } from '../../vitest.config.ts';
import { allFiles, ROOT, sources, textOf } from './tree.ts';

const NOT_IN_A_PHASE = [
  // They print figures, and have no result that could fail.
  'test/bench/compression/run.ts',
  'test/bench/rpc/run.ts',
  'test/bench/usage/run.ts',
  // A module of `npm run sim`.
  'test/simulation/run.ts',
];

const { scripts } = JSON.parse(textOf('package.json')) as { scripts: Record<string, string> };
const projects = config.test!.projects as { test: { name: string } }[];
const tiers = [...new Set(projects.map(({ test: { name } }) => name.replace(/:.*/, '')))];

const withPhases = (script: string): string =>
  execFileSync('bash', ['-ec', `. .ci/phases.sh; ${script}`], { cwd: ROOT, encoding: 'utf8' });

const words = (text: string): string[] => text.trim().split(/\s+/);
const phases = words(withPhases('echo "${DEFAULT_PHASES[@]}" "${SLOW_PHASES[@]}"'));
const functions = words(withPhases('compgen -A function'));

/** The text, followed by every npm script that it runs. */
function withScripts(text: string): string {
  const names = [...text.matchAll(/\bnpm (?:run (?:--silent )?)?([\w:]+)/g)].map(
    ([, name]) => name!,
  );
  return [text, ...names.map((name) => (name in scripts ? withScripts(scripts[name]!) : ''))].join(
    '\n',
  );
}

/** What the phases run. Bash prints the functions without their comments. */
function commandsOfPhases(): string {
  const own = withPhases(`declare -f ${phases.map((name) => `phase_${name}`).join(' ')}`);
  const called = functions.filter((name) => new RegExp(`\\b${name}\\b`).test(own));
  return withScripts(withPhases(`declare -f ${called.join(' ')}`));
}

const commands = commandsOfPhases().replace('test/e2e/run.sh', (path) => path + textOf(path));

test('every phase function belongs to a phase', () => {
  const defined = functions.flatMap((name) => /^phase_(.*)/.exec(name)?.[1] ?? []);
  expect(defined.sort()).toEqual(['setup', ...phases].sort());
});

test('the workflow runs every phase, and with --all on a schedule', () => {
  const { on, jobs } = parse(textOf('.github/workflows/test.yaml')) as {
    on: { schedule?: unknown[] };
    jobs: { test: { strategy: { matrix: { phases: string[] } }; steps: { run?: string }[] } };
  };
  expect(jobs.test.strategy.matrix.phases.flatMap(words).sort()).toEqual(phases.toSorted());
  expect(on.schedule).toHaveLength(1);
  expect(jobs.test.steps.at(-1)?.run).toMatch(
    / \.ci\/run .*'schedule'\) && '--all'.*matrix\.phases/,
  );
});

test('a release waits for the tests, which run with --all', () => {
  const { jobs } = parse(textOf('.github/workflows/release.yaml'));
  expect(jobs.release.needs).toBe('test');
  expect(jobs.test).toEqual({ uses: './.github/workflows/test.yaml', with: { all: true } });
  const { steps } = parse(textOf('.github/workflows/test.yaml')).jobs.test;
  expect(steps.at(-1).run).toMatch(/\(inputs\.all \|\| .*\) && '--all'/);
});

test('every action is pinned by commit', () => {
  const workflows = allFiles.filter((path) => path.startsWith('.github/workflows/'));
  const actions = workflows.flatMap((path) => textOf(path).match(/uses: [^.].*/g) ?? []);
  expect(actions).not.toEqual([]);
  expect(actions.filter((line) => !/@[0-9a-f]{40} # v/.test(line))).toEqual([]);
});

test("the workflow runs both of the README's commands on macOS and arm64 Linux", () => {
  const { readme } = parse(textOf('.github/workflows/test.yaml')).jobs;
  expect(readme.strategy.matrix.runner.join()).toMatch(/^macos-.*,ubuntu-.*-arm$/);
  expect(readme.steps.flatMap(({ run }: { run?: string }) => run ?? [])).toEqual([
    '.ci/quick-start',
    'npm test',
  ]);
});

test('a skip is a failure unless it is listed', () => {
  const log = 'ok\\n  skipped: Helm 4\\nskipped: buildx is installed system-wide\\n';
  expect(withPhases(`. .ci/report.sh; forbidden_skips <(printf '${log}')`)).toBe(
    'FAIL skipped: Helm 4\n',
  );
});

test('every tier runs in a phase', () => {
  const selected = [...commands.matchAll(/--project '?([\w*]+)/g)].map(([, pattern]) => pattern!);
  const names = projects.map(({ test: { name } }) => name);
  expect(names.filter((name) => !selected.some((one) => matchesGlob(name, one)))).toEqual([]);
});

test('the files that only a full run has exist', () => {
  expect(FULL_RUN_FILES.filter((path) => !allFiles.includes(path))).toEqual([]);
});

test('every e2e file is in a directory that one of its two runs searches', () => {
  expect(allFiles.filter((path) => /^(node|images)\/.*\.e2e\.test\.ts$/.test(path))).toEqual([]);
});

test('every test file is in a directory that Vitest searches, and has a known suffix', () => {
  const suffix = `(\\.property)?(\\.(${tiers.slice(1).join('|')}))?\\.test\\.ts`;
  const found = new RegExp(`^(node/src|images|infra|test)/[\\w/-]+${suffix}$`);
  expect(allFiles.filter((path) => path.endsWith('.test.ts') && !found.test(path))).toEqual([]);
});

test('the unit tier has no test of a directory whose tests start members', () => {
  const isUnit = /^test\/(integration|chaos|console)\/[\w/-]+\.test\.ts$/;
  expect(allFiles.filter((path) => isUnit.test(path))).toEqual([]);
});

/** Programs that run tests without Vitest. */
const programs = allFiles
  .filter((path) => !NOT_IN_A_PHASE.includes(path))
  .filter(
    (path) =>
      /^test\/.*\/run\.(ts|sh)$/.test(path) ||
      (path.startsWith('test/') && sources.includes(path) && /= new Report\(\)/.test(textOf(path))),
  );

test('every test program runs in a phase', () => {
  expect(programs.length).toBeGreaterThan(10);
  expect(programs.filter((path) => !commands.includes(path))).toEqual([]);
});

test('a program that has --all gets it from `.ci/run --all`', () => {
  const hasAll = programs.filter((path) => /\ball: \{ type|includes\('--all'/.test(textOf(path)));
  const passing = commands.split('\n').filter((line) => line.includes('repeats && echo --all'));
  const given = passing.map(withScripts).join('\n');
  expect(hasAll.filter((path) => !given.includes(path))).toEqual([]);
});

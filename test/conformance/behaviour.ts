/**
 * Runs etcd's own suites against the server under test: tests/v3/common (tag e2e, minimal) and
 * tests/v3/e2e.
 *
 * SUITE-suite.txt lists the tests and subtests that must pass. SUITE-suite-excluded.txt lists those
 * that are not run, with reasons. A test in neither file fails the run. `BEHAVIOUR_UPDATE=1`
 * rewrites the list, and `BEHAVIOUR_TESTS=regexp` selects tests, including excluded ones.
 *
 * The suites use fixed ports, so each worker (BEHAVIOUR_WORKERS, default 2) gets a network
 * namespace. Without root there is one worker.
 */
import { chmodSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  cacheSubdirectory,
  conformanceDirectory,
  oracle,
  scratchDirectory,
  serverBinary,
} from '../support/paths.ts';
import { run, type Outcome } from '../support/process.ts';
import type { Report } from '../support/report.ts';

interface Suite {
  readonly program: 'behaviour.test' | 'e2e.test';
  /** The working directory of the tests, within etcd's module. */
  readonly directory: 'common' | 'e2e';
  readonly listFile: string;
  readonly excludedFile: string;
  /** For one test. */
  readonly timeoutMs: number;
}

const suiteOf = (
  name: string,
  parts: Pick<Suite, 'program' | 'directory' | 'timeoutMs'>,
): Suite => ({
  ...parts,
  listFile: join(conformanceDirectory, `${name}-suite.txt`),
  excludedFile: join(conformanceDirectory, `${name}-suite-excluded.txt`),
});

/** More timeouts than this are not caused by load. */
const MAX_LATE_TESTS = 8;

const SETTINGS: Record<string, string[]> = {
  // Its `corrupt` case kills a member after ten puts, and changes them in the database. By default
  // Binnacle commits so few writes after 500 ms, so there could be nothing to change.
  TestHTTPLivezReadyzHandler: ['ETCD_BACKEND_BATCH_INTERVAL=10ms'],
};

/** They measure time, and fail on a busy machine. */
const ALONE = /^Test(WatchDelay|CtlV3ConsistentMemberList|CtlV3AuthCertCNWithWithConcurrent)/;

/** The longest tests start first. */
const longest = [
  'TestDowngradeUpgrade2InClusterOf3',
  'TestAuthority',
  'TestMemberAdd',
  'TestMemberRemove',
  'TestVerifyHashKVAfterCompact',
];

export const behaviourSuite = (report: Report, sample: RegExp): Promise<void> =>
  runSuite(
    report,
    sample,
    suiteOf('behaviour', {
      program: 'behaviour.test',
      directory: 'common',
      timeoutMs: 15 * 60_000,
    }),
  );

export const e2eSuite = (report: Report, sample: RegExp): Promise<void> =>
  runSuite(
    report,
    sample,
    suiteOf('e2e', { program: 'e2e.test', directory: 'e2e', timeoutMs: 3 * 60_000 }),
  );

async function runSuite(report: Report, sample: RegExp, suite: Suite): Promise<void> {
  const listed = await run(oracle(suite.program), ['-test.list', '.'], { cwd: directoryOf(suite) });
  const excluded = new Set(excludedIn(suite));
  const { BEHAVIOUR_TESTS: only, BEHAVIOUR_UPDATE: updates } = process.env;
  const isWanted = (name: string): boolean =>
    new RegExp(only ?? sample).test(name) && (only !== undefined || !excluded.has(name));
  const tests = listed.stdout
    .split('\n')
    .filter((name) => name.startsWith('Test') && isWanted(name))
    .sort((a, b) => weight(a) - weight(b));
  const results = await runAll(suite, tests);
  if (updates === '1') updateList(suite, results);
  else judge(report, tests, lines(suite.listFile), results);
}

const excludedIn = ({ excludedFile }: Suite): string[] =>
  lines(excludedFile).map((line) => line.split(' ')[0]!);

const directoryOf = ({ directory }: Suite): string =>
  join(cacheSubdirectory('behaviour'), directory);

const weight = (test: string): number => {
  const place = longest.indexOf(test);
  return place < 0 ? longest.length : place;
};

function lines(file: string): string[] {
  return readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));
}

interface TestResult {
  /** PASS, FAIL or SKIP for each test or subtest without children. */
  readonly leaves: Map<string, string>;
  readonly code: number;
  readonly logFile: string;
  /** The test failed on one of its own timeouts. */
  readonly ranOutOfTime: boolean;
}

/** Runs the tests from a shared queue. */
async function runAll(suite: Suite, tests: readonly string[]): Promise<Map<string, TestResult>> {
  const directory = scratchDirectory(suite.directory);
  const binaries = binaryDirectory();
  const isolated = (await run('unshare', ['--net', 'true']).catch(() => undefined))?.code === 0;
  const workers = isolated ? Number(process.env['BEHAVIOUR_WORKERS'] ?? 2) : 1;
  console.log(`  ${tests.length} tests, ${workers} at a time; logs: ${directory}`);
  const queue = tests.filter((test) => !ALONE.test(test));
  const results = new Map<string, TestResult>();
  const runTest = async (test: string, isAgain = false): Promise<void> => {
    const began = Date.now();
    const { stdout, stderr, code } = await runOne(suite, test, binaries, isolated);
    const logFile = join(directory, `${test}${isAgain ? '-again' : ''}.log`);
    writeFileSync(logFile, stdout + stderr);
    const ranOutOfTime = code !== 0 && /deadline exceeded|timed out/.test(stdout);
    results.set(test, { leaves: parse(stdout), code, logFile, ranOutOfTime });
    const seconds = ((Date.now() - began) / 1000).toFixed(1);
    const how = isAgain ? 'ran again, alone:' : 'ran ';
    console.log(`  ${how} ${test}: ${code === 0 ? 'ok' : 'FAIL'} (${seconds} s)`);
  };
  const work = async (): Promise<void> => {
    for (let test = queue.shift(); test !== undefined; test = queue.shift()) {
      await runTest(test);
    }
  };
  await Promise.all(Array.from({ length: workers }, work));
  for (const test of tests) if (ALONE.test(test)) await runTest(test);
  // The suite's timeouts, such as 10 s to start three members, assume an otherwise idle machine.
  const late = [...results].filter(([, { ranOutOfTime }]) => ranOutOfTime).map(([test]) => test);
  if (late.length <= MAX_LATE_TESTS) for (const test of late) await runTest(test, true);
  return results;
}

/**
 * Creates the directory of binaries that the suites expect, with the server under test as `etcd`.
 */
function binaryDirectory(): string {
  const directory = scratchDirectory('bin');
  const server = join(directory, 'etcd');
  writeFileSync(server, `#!/bin/sh\nexec '${serverBinary}' "$@"\n`);
  chmodSync(server, 0o755);
  for (const name of ['etcd-last-release', 'etcdctl', 'etcdutl'] as const)
    symlinkSync(oracle(name), join(directory, name));
  return directory;
}

async function runOne(
  suite: Suite,
  test: string,
  binaries: string,
  isolated: boolean,
): Promise<Outcome> {
  const program = [oracle(suite.program), '-test.v', '-test.run', `^${test}$`];
  const skipped = excludedIn(suite).filter((name) => name.startsWith(`${test}/`));
  program.push(`-test.skip=${skipped.join('|')}`);
  const command = [...program, '-test.timeout', `${suite.timeoutMs}ms`, '--bin-dir', binaries];
  const script = 'ip link set lo up && exec "$@"';
  const line = isolated ? ['unshare', '--net', 'sh', '-c', script, 'sh', ...command] : command;
  try {
    return await run('env', ['E2E_TEST_MINIMAL=true', ...(SETTINGS[test] ?? []), ...line], {
      cwd: directoryOf(suite),
      timeoutMs: suite.timeoutMs + 30_000,
    });
  } catch (error) {
    return { code: -1, stdout: '', stderr: String(error) };
  }
}

/** Reads the `--- PASS: Name (1.00s)` lines of `-test.v`. */
function parse(output: string): Map<string, string> {
  const all = new Map<string, string>();
  for (const [, verdict, name] of output.matchAll(
    /^ *--- (PASS|FAIL|SKIP): (.*) \([\d.]+s\)\r?$/gm,
  )) {
    all.set(name!, verdict!);
  }
  const parents = new Set<string>();
  for (const name of all.keys()) {
    for (let at = name.lastIndexOf('/'); at > 0; at = name.lastIndexOf('/', at - 1)) {
      parents.add(name.slice(0, at));
    }
  }
  return new Map([...all].filter(([name]) => !parents.has(name)));
}

function judge(
  report: Report,
  tests: readonly string[],
  known: readonly string[],
  results: ReadonlyMap<string, TestResult>,
): void {
  for (const test of tests) {
    const { leaves, code, logFile } = results.get(test)!;
    const expected = known.filter((name) => name === test || name.startsWith(`${test}/`));
    for (const name of expected) {
      if (leaves.get(name) === 'PASS') report.pass(name);
      else report.fail(name, `${leaves.get(name) ?? 'did not run'}: ${logFile}`);
    }
    const unexpected = [...leaves].filter(([name, verdict]) => {
      return verdict === 'PASS' && !expected.includes(name);
    });
    for (const [name] of unexpected) console.log(`  new  ${name} passes and is not on the list`);
    const others = [...leaves].filter(([name, verdict]) => {
      return verdict === 'FAIL' && !expected.includes(name);
    });
    for (const [name] of others) report.fail(name, `not on the list: ${logFile}`);
    const quiet = others.length === 0 && expected.every((name) => leaves.get(name) === 'PASS');
    if (code !== 0 && quiet) report.fail(test, `ended with ${code}: ${logFile}`);
  }
}

/** Updates the list entries of the tests that ran. */
function updateList({ listFile }: Suite, results: ReadonlyMap<string, TestResult>): void {
  const kept = lines(listFile).filter((name) => !results.has(name.split('/')[0]!));
  const passing = [...results.values()]
    .flatMap(({ leaves }) => [...leaves])
    .filter(([, verdict]) => verdict === 'PASS')
    .map(([name]) => name);
  const head = '# Tests of etcd’s suite that pass. Written by BEHAVIOUR_UPDATE=1.\n';
  writeFileSync(listFile, head + [...kept, ...passing].sort().join('\n') + '\n');
  console.log(`  ${passing.length} passing tests written to ${listFile}`);
}

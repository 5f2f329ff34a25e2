/**
 * `npm run test:robustness`: etcd's robustness suite. Each scenario sends traffic to a cluster,
 * injects a fault, and checks that the history is linearizable and that watches kept their
 * guarantees.
 *
 *   --only REGEXP  run the scenarios whose names match, such as `dropPeerNetwork`
 *   --repeat N     run each scenario N times
 *   --workers N    run N scenarios at a time (default 3)
 *   --list         print the names of the scenarios
 *
 * BINNACLE_BIN names another server to test, such as etcd. The last line is `N passed, N failed`.
 * The exit status is 1 when a scenario failed or none ran.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import {
  cacheSubdirectory,
  oracle,
  removeScratchDirectories,
  scratchDirectory,
  serverBinary,
} from '../../support/paths.ts';
import { run, type Outcome } from '../../support/process.ts';
import { Report } from '../../support/report.ts';

/** The suite allows itself five minutes to check a history. */
const SCENARIO_TIMEOUT_MS = 7 * 60_000;
/** The suite's ports are fixed, so each scenario gets a network namespace. That requires root. */
const IN_NAMESPACE = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];

function positiveInteger(flag: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${flag} must be a positive integer: ${text}`);
  return Number(text);
}

function readOptions() {
  try {
    const { values } = parseArgs({
      options: {
        only: { type: 'string', default: '' },
        repeat: { type: 'string', default: '1' },
        workers: { type: 'string', default: '3' },
        list: { type: 'boolean', default: false },
      },
    });
    return {
      only: new RegExp(values.only),
      repeat: positiveInteger('repeat', values.repeat),
      workers: positiveInteger('workers', values.workers),
      list: values.list,
    };
  } catch (error) {
    console.error(`test:robustness: ${error instanceof Error ? error.message : String(error)}`);
    return process.exit(2);
  }
}

const options = readOptions();
const scratch = scratchDirectory('robustness');
const binDirectory = join(scratch, 'bin');

function runSuite(pattern: string, flags: string[], prefix: string[] = []): Promise<Outcome> {
  const suite = [oracle('robustness.test'), '-test.v', '-test.run', pattern, ...flags];
  const [command = '', ...args] = [...prefix, ...suite, '--bin-dir', binDirectory];
  return run(command, args, {
    // The suite reads its certificates from ../fixtures.
    cwd: cacheSubdirectory('robustness/run'),
    env: { RESULTS_DIR: scratch, TMPDIR: scratch },
    timeoutMs: SCENARIO_TIMEOUT_MS,
  });
}

async function prepare(): Promise<void> {
  const script = join(import.meta.dirname, 'build.sh');
  const { code } = await run(script, [], { timeoutMs: 20 * 60_000, echo: true });
  if (code !== 0) throw new Error(`${script} exited with status ${code}`);
  mkdirSync(binDirectory);
  const launcher = `#!/bin/sh\nexec '${serverBinary}' "$@"\n`;
  writeFileSync(join(binDirectory, 'etcd'), launcher, { mode: 0o755 });
}

async function selectScenarios(): Promise<string[]> {
  const { stdout, stderr, code } = await runSuite('^TestFaults$', ['--list-scenarios']);
  if (code !== 0) throw new Error(`cannot list the scenarios:\n${stdout}${stderr}`);
  const names = stdout.match(/(?<=^scenario: )\S+/gm) ?? [];
  const selected = names.filter((name) => options.only.test(name));
  if (selected.length > 0) return selected;
  throw new Error(`none of the ${names.length} scenarios matches ${options.only}; see --list`);
}

/**
 * Go also exits with status 0 for a test that was skipped or not found, so only the scenario's own
 * PASS line counts.
 */
async function runScenario(name: string, logFile: string, prefix: string[]): Promise<void> {
  const test = `TestFaults/${name}`;
  const pattern = test.replaceAll(/[^/]+/g, '^$&$');
  const { stdout, stderr, code } = await runSuite(pattern, [], prefix);
  if (code === 0 && stdout.includes(`--- PASS: ${test} (`)) return;
  writeFileSync(logFile, stdout + stderr);
  const reasons =
    stdout.match(/^ *(?:(?:\w+_test|traffic)\.go:\d+|Error|Messages):.*(?:\n +\t +\t.*)?/gm) ?? [];
  throw new Error([`did not pass (exit status ${code}); log: ${logFile}`, ...reasons].join('\n'));
}

async function testLogOrder(): Promise<void> {
  const { stdout, stderr, code } = await runSuite('^TestLogOrder', []);
  if (code !== 0 || !stdout.includes('--- PASS: TestLogOrder')) throw new Error(stdout + stderr);
}

async function runScenarios(report: Report, names: readonly string[]): Promise<void> {
  const probe = await run('env', [...IN_NAMESPACE, 'true']);
  const prefix = probe.code === 0 ? IN_NAMESPACE : [];
  const workers = probe.code === 0 ? options.workers : 1;
  const runs = Array.from({ length: options.repeat }, () => names).flat();
  console.log(`  ${runs.length} scenarios, ${workers} at a time`);
  const queue = runs.entries();
  const work = async (): Promise<void> => {
    for (const [index, name] of queue) {
      const logFile = join(scratch, `${index + 1}-${name.replaceAll('/', '-')}.log`);
      await report.test(name, () => runScenario(name, logFile, prefix));
    }
  };
  await Promise.all(Array.from({ length: workers }, work));
}

if (options.list) {
  await prepare();
  console.log((await selectScenarios()).join('\n'));
} else {
  const report = new Report();
  await report.part('robustness', async () => {
    await prepare();
    const names = await selectScenarios();
    await report.test('ordering a history by the Raft log hides no violation', testLogOrder);
    await runScenarios(report, names);
  });
  process.exitCode = report.finish();
}
// The logs, histories and data directories of failed scenarios are kept.
if (!process.exitCode) removeScratchDirectories();

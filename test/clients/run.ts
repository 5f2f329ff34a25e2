/**
 * `npm run test:clients` takes real clients through each failure, and fails if one fares worse than
 * it does with etcd. It requires root. The last line is `N passed, N failed`.
 *
 *   --only REGEXP  only these faults
 *   --record       runs etcd instead, and updates etcd.txt with the worst of three runs
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { noFaultInjection } from '../bench/failures/faults.ts';
import {
  oracle,
  removeScratchDirectories,
  scratchDirectory,
  serverBinary,
} from '../support/paths.ts';
import { run } from '../support/process.ts';
import { Report } from '../support/report.ts';
import { CASES, type Case } from './cases.ts';
import { checkConcurrentWatches } from './concurrent-watch.ts';
import { installDrivers } from './drivers.ts';
import {
  allowedIn,
  format,
  merge,
  parse,
  RUNS,
  verdictOf,
  worseCells,
  type Table,
} from './outcomes.ts';
import { noPatroni } from './patroni.ts';
import { Site, type Round } from './site.ts';

const RECORDING = join(import.meta.dirname, 'etcd.txt');

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    record: { type: 'boolean' },
  },
});
const cases = CASES.filter(({ name }) => new RegExp(values.only).test(name));
const etcd = parse(readFileSync(RECORDING, 'utf8'));

const report = new Report();

async function withSite(binary: string, use: (site: Site) => Promise<void>): Promise<void> {
  const directory = scratchDirectory('client-matrix');
  console.log(`${binary}, with logs in ${directory}`);
  const site = await Site.start(binary, directory);
  await use(site).finally(() => site.stop());
}

/** @throws Error if a client fares worse than it did with etcd */
async function check(site: Site, one: Case): Promise<void> {
  const runs: Table[] = [];
  for (;;) {
    const round = await site.run(one, (cell) => allowedIn(etcd, cell, one.down) !== 'lost');
    const { outcomes } = round;
    console.log(format(outcomes));
    runs.push(
      new Map(worseCells(outcomes, etcd, one.down).map((cell) => [cell, outcomes.get(cell)!])),
    );
    const verdict = verdictOf(runs);
    if (verdict === 'pass') return;
    if (verdict === 'fail')
      throw new Error(`worse than with etcd, in run ${runs.length}:\n${describe(one, round)}`);
    console.log(`repeating ${one.name}:\n${describe(one, round)}`);
  }
}

function describe({ down }: Case, { outcomes, failures }: Round): string {
  const line = (cell: string): string =>
    `${cell}: ${outcomes.get(cell)}, with etcd ${allowedIn(etcd, cell, down)} (${failures.get(cell)?.at(-1) ?? 'no recovery'})`;
  return worseCells(outcomes, etcd, down).map(line).join('\n');
}

async function runEtcd(site: Site, one: Case): Promise<Table> {
  const worst: Table = new Map();
  for (let runs = 0; runs < RUNS; runs++)
    merge(worst, (await site.run(one, (cell) => worst.get(cell) !== 'lost')).outcomes);
  console.log(format(worst));
  return worst;
}

async function compare(): Promise<void> {
  await checkConcurrentWatches(report, serverBinary);
  await withSite(serverBinary, async (site) => {
    for (const one of cases) await report.test(one.name, () => check(site, one));
  });
}

async function record(): Promise<void> {
  const [version] = (await run(oracle('etcd'), ['--version'])).stdout.split('\n');
  const title = `# write/lease/watch, from npm run test:clients -- --record. ${version}`;
  await withSite(oracle('etcd'), async (site) => {
    for (const one of cases)
      await report.test(one.name, async () => {
        for (const [cell, outcome] of await runEtcd(site, one)) etcd.set(cell, outcome);
        writeFileSync(RECORDING, `${title}\n${format(etcd)}\n`);
      });
  });
}

const reason = noFaultInjection() ?? noPatroni();
if (reason !== undefined) {
  console.log(`SKIPPED: ${reason}`);
  process.exit(0);
}
if (cases.length === 0) throw new Error(`no fault matches --only ${values.only}`);
await installDrivers();
// The members' addresses are not loopback, so clients would use a configured proxy for them.
for (const name of Object.keys(process.env)) if (/_proxy$/i.test(name)) delete process.env[name];

await report.part('client matrix', values.record ? record : compare);
if (report.failures.length === 0) removeScratchDirectories();
process.exit(report.finish());

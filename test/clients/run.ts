/**
 * `npm run test:clients` takes real clients through each failure, and fails if one fares worse than it
 * does with etcd. It requires root. The last line is `N passed, N failed`.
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
import { installDrivers } from './drivers.ts';
import { allowedIn, best, format, merge, parse, worseCells, type Table } from './outcomes.ts';
import { noPatroni } from './patroni.ts';
import { Site, type Round } from './site.ts';

const RECORDING = join(import.meta.dirname, 'etcd.txt');
const RUNS = 3;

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

/**
 * Which call is in flight when a fault starts is chance, and so is a pause of the machine. A difference
 * between the servers shows in every run, so this returns each cell's best outcome that is still worse.
 */
async function findWorse(site: Site, one: Case): Promise<Round> {
  let worse: Table | undefined;
  for (let runs = 1; ; runs++) {
    const { outcomes, failures } = await site.run(
      one,
      (cell) => allowedIn(etcd, cell, one.down) !== 'lost',
    );
    console.log(format(outcomes));
    const cells = worseCells(outcomes, etcd, one.down).filter((cell) => worse?.has(cell) ?? true);
    worse = new Map(cells.map((cell) => [cell, best(outcomes.get(cell)!, worse?.get(cell))]));
    if (worse.size === 0 || runs === RUNS) return { outcomes: worse, failures };
    console.log(`repeating ${one.name}:\n${describe(one, { outcomes: worse, failures })}`);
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
  const suspects = new Map<Case, Round>();
  await withSite(serverBinary, async (site) => {
    for (const one of cases) {
      const beganMs = Date.now();
      const round = await findWorse(site, one);
      if (round.outcomes.size > 0) suspects.set(one, round);
      else report.pass(`${one.name} (${Date.now() - beganMs} ms)`);
    }
  });
  if (suspects.size === 0) return;
  // The recording comes from another machine, so etcd has the last word on this one.
  await withSite(oracle('etcd'), async (site) => {
    for (const [one, round] of suspects)
      await report.test(one.name, async () => {
        merge(etcd, await runEtcd(site, one));
        const worse = describe(one, round);
        if (worse !== '') throw new Error(`worse than with etcd, ${RUNS} times:\n${worse}`);
        console.log(`etcd fares worse than recorded: run with --record --only ${one.name}`);
      });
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

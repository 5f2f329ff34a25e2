/**
 * `npm run bench:pressure` runs healthy loads on slow links and with CPU or memory limits, against
 * Binnacle and etcd. It prints a table, and fails if Binnacle fails a load that etcd serves. It
 * requires root.
 *
 *   --only REGEXP  only these loads
 */
import { parseArgs } from 'node:util';
import { noBadNetwork, noTrafficControl } from '../../chaos/network/bad-network.ts';
import { removeScratchDirectories } from '../../support/paths.ts';
import { Report } from '../../support/report.ts';
import { binaryOf, buildGenerators } from '../lib/generator.ts';
import { LOADS, type Load } from './loads.ts';
import { measure, type Outcome } from './measure.ts';
import { MEMORY_LOADS, measureMemory, type MemoryOutcome } from './memory.ts';

const HEADINGS = [
  'Link',
  'CPU',
  'Writers',
  'Value',
  'Watchers',
  'Listers',
  'Binnacle’s failures',
  'etcd’s failures',
  'Time ÷ etcd’s',
  'Bystander’s p99, ms (etcd’s)',
];

const failuresOf = ({ failures }: Outcome): string =>
  Object.entries(failures)
    .map(([name, count]) => `${name}: ${count}`)
    .join(', ') || 'none';

const rowOf = (load: Load, ours: Outcome, etcd: Outcome): (string | number)[] => [
  `${load.megabits} Mbit/s, ${load.roundTripMs} ms`,
  load.millicores === undefined ? 'no limit' : `${load.millicores}m`,
  load.writers,
  load.valueBytes < 1000 ? `${load.valueBytes} B` : `${load.valueBytes / 1000} kB`,
  load.watchers,
  load.listers,
  failuresOf(ours),
  failuresOf(etcd),
  (ours.seconds / etcd.seconds).toFixed(2),
  `${ours.bystanderMs.toFixed(0)} (${etcd.bystanderMs.toFixed(0)})`,
];

const memoryText = ({ isKilled, failures, peakMib, bystanderMaxMs }: MemoryOutcome): string =>
  isKilled
    ? 'killed'
    : `${peakMib.toFixed(0)} MiB, bystander at most ${bystanderMaxMs.toFixed(0)} ms, failures: ${failures.join(', ') || 'none'}`;

const { values } = parseArgs({ options: { only: { type: 'string', default: '' } } });
const isSelected = ({ name }: { name: string }) => new RegExp(values.only).test(name);
const loads = LOADS.filter(isSelected);
const memoryLoads = MEMORY_LOADS.filter(isSelected);
if (loads.length + memoryLoads.length === 0)
  throw new Error(`no load matches --only ${values.only}`);
const reason = noBadNetwork() ?? noTrafficControl();
if (reason !== undefined) {
  console.log(`SKIPPED: ${reason}`);
  process.exit(0);
}
await buildGenerators();
// The members' addresses are not loopback, so clients would use a configured proxy for them.
for (const name of Object.keys(process.env)) if (/_proxy$/i.test(name)) delete process.env[name];

const report = new Report();
const rows: (string | number)[][] = [HEADINGS, HEADINGS.map(() => '---')];
for (const load of loads)
  await report.test(load.name, async () => {
    const ours = await measure(binaryOf('ours'), load);
    const etcd = await measure(binaryOf('etcd'), load);
    rows.push(rowOf(load, ours, etcd));
    console.log(rows.at(-1)?.join(' | '));
    // etcd has no alarms, but an election shows that its members lost contact too.
    const kinds = Object.keys(ours.failures).map((name) =>
      name.replace('false alarms', 'elections'),
    );
    if (kinds.some((name) => !(name in etcd.failures)))
      throw new Error(`Binnacle's failures: ${failuresOf(ours)}. etcd's: ${failuresOf(etcd)}`);
  });
for (const load of memoryLoads)
  await report.test(load.name, async () => {
    const ours = await measureMemory(binaryOf('ours'), load);
    const etcd = await measureMemory(binaryOf('etcd'), load);
    console.log(`Binnacle: ${memoryText(ours)}. etcd: ${memoryText(etcd)}`);
    if (ours.isKilled || ours.failures.length > 0) throw new Error(memoryText(ours));
  });
for (const row of rows) console.log(`| ${row.join(' | ')} |`);
if (report.failures.length === 0) removeScratchDirectories();
process.exit(report.finish());

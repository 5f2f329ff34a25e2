/**
 * `npm run bench` runs etcd and Binnacle under the same load on the same machine. Only the ratios
 * within a round are meaningful, because machine speed varies (docs/design/performance.md).
 */
import { removeScratchDirectories } from '../support/paths.ts';
import { failureWorkloads } from './failures/all.ts';
import { noFaultInjection } from './failures/faults.ts';
import { growthCells } from './growth/check.ts';
import { buildGenerators } from './lib/generator.ts';
import { chosen, parseOptions, type Options } from './lib/options.ts';
import { currentProvenance, isSameCode, startingResults } from './lib/provenance.ts';
import { readResults, writeResults } from './lib/results.ts';
import { Session, type SessionOptions } from './lib/session.ts';
import { openTurn } from './lib/stage.ts';
import { asText, ownFigureCells, resultCells, type Row } from './lib/table.ts';
import type { Workload } from './lib/workload.ts';
import { RECOVERY_BENCHMARKS } from './recovery/all.ts';
import { baselineBinary } from './regression/baseline.ts';
import { checkRegressions } from './regression/check.ts';
import { failureCells } from './report/failures.ts';
import { publishedWorkloads } from './report/published.ts';
import { allWorkloads } from './workloads/all.ts';

const failures: string[] = [];

function log(line: string): void {
  const seconds = Math.floor(performance.now() / 1000);
  const parts = [Math.floor(seconds / 60), seconds % 60];
  console.log(`${parts.map((part) => String(part).padStart(2, '0')).join(':')} ${line}`);
}

async function measure(
  workloads: readonly Workload[],
  options: Options,
  overrides: Partial<SessionOptions> = {},
): Promise<Row[]> {
  const { rounds, longRounds, minutes, scale } = options;
  for (const dataset of new Set(workloads.map((each) => each.dataset))) dataset?.checkSpace(scale);
  for (const check of new Set(workloads.map((each) => each.setup?.check))) check?.();
  const session = new Session({
    rounds,
    longRounds,
    limitMs: minutes * 60_000,
    earlier: [],
    elapsedMs: () => performance.now(),
    open: (stage, server) => openTurn(stage, server, { scale, breaksIn: true }),
    save: () => undefined,
    log,
    ...overrides,
  });
  const rows = await session.run(workloads);
  failures.push(...session.failures);
  for (const title of session.skipped) log(`skipped for lack of time: ${title}`);
  return rows;
}

async function publish(options: Options): Promise<void> {
  const now = currentProvenance(options.scale);
  const stored = readResults();
  const { commit } = options.shouldResume && isSameCode(stored.commit) ? stored : now;
  const start = startingResults({ ...now, commit }, stored, options);
  const workloads = publishedWorkloads(allWorkloads());
  const reason = noFaultInjection();
  if (reason === undefined) workloads.push(...failureWorkloads());
  else log(`skipped the failure table: ${reason}`);
  const rows = await measure(chosen(workloads, options), options, {
    earlier: start.rows,
    save: (all) => writeResults({ ...start, rows: all }),
  });
  console.log(`\n${asText(resultCells(rows))}\n`);
  log('wrote test/bench/results and README.md. --resume repeats what failed or was skipped');
}

/** @param commit takes the place of etcd */
async function measureFailures(options: Options, commit: string | undefined): Promise<void> {
  const other = commit === undefined ? {} : { binary: await baselineBinary(commit) };
  const rows = await measure(chosen(failureWorkloads(), options), options, {
    open: (stage, server) =>
      openTurn(stage, server, {
        scale: options.scale,
        breaksIn: true,
        ...(server === 'etcd' && other),
      }),
  });
  const named = (cell: string): string => cell.replace('etcd', commit ?? 'etcd');
  console.log(`\n${asText(failureCells(rows).map((row) => row.map(named)))}`);
}

async function measureSelection(workloads: readonly Workload[], options: Options): Promise<void> {
  const rows = await measure(workloads, options);
  const points = workloads.map((workload) => ({
    ...workload,
    rounds: rows.find(({ name }) => name === workload.name)?.rounds ?? [],
  }));
  console.log('\nmedians of the rounds; a ratio is Binnacle’s figure divided by etcd’s');
  const tables = [resultCells(rows), ownFigureCells(rows), growthCells(points)];
  for (const cells of tables) if (cells.length > 0) console.log(`\n${asText(cells)}`);
}

async function main(options: Options): Promise<void> {
  const selection = (): Workload[] => chosen(allWorkloads(), options);
  if (options.isList) {
    const published = [...publishedWorkloads(allWorkloads()), ...failureWorkloads()].map(
      ({ name }) => name,
    );
    for (const { name } of selection())
      console.log(published.includes(name) ? `${name} (published)` : name);
  } else if (options.isReport) {
    writeResults(readResults());
  } else if (options.isFailuresOnly) {
    await measureFailures(options, options.against);
  } else if (options.isRecovery) {
    for (const benchmark of RECOVERY_BENCHMARKS)
      console.log(`\n${asText(await benchmark(options.scale))}`);
  } else if (options.isShort) {
    await buildGenerators();
    failures.push(...(await checkRegressions(options, log)));
  } else {
    // The backup job's workloads need an S3 server.
    await buildGenerators(['versitygw']);
    await (options.isSelection ? measureSelection(selection(), options) : publish(options));
  }
}

// With this variable, every Node.js process loads certificates, which costs CPU time and memory.
delete process.env['NODE_EXTRA_CA_CERTS'];
// Also after Ctrl-C, because the large database takes many gigabytes.
process.on('exit', removeScratchDirectories);
try {
  await main(parseOptions(process.argv.slice(2)));
  if (failures.length > 0) console.log(['\nfailed:', ...failures].join('\n  '));
  process.exitCode = failures.length === 0 ? 0 : 1;
} catch (error) {
  console.error(`bench: ${error instanceof Error ? error.message : String(error)}`);
  process.exit(2);
}

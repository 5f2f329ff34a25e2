/** Classifies what a client saw, and compares it with what the same client saw with etcd. */

/**
 * The member that a client has as its only endpoint, by its role before the fault, or all three.
 */
export const PLACES = ['bystander', 'leader', 'follower', 'all'] as const;
export type Place = (typeof PLACES)[number];

export const ASPECTS = ['write', 'lease', 'watch'] as const;
export type Aspect = (typeof ASPECTS)[number];

/**
 * From best to worst:
 * - ok: no call failed.
 * - failed: calls timed out, or the few that were in flight failed.
 * - rejected: calls kept failing without waiting.
 * - lost: the watch or lease ended, or calls did not succeed again after the fault.
 */
export const OUTCOMES = ['ok', 'failed', 'rejected', 'lost'] as const;
export type Outcome = (typeof OUTCOMES)[number];

/** By `FAULT CLIENT PLACE ASPECT`. */
export type Table = Map<string, Outcome>;

const PROMPT_MS = 1_000;
const MIN_REJECTIONS = 3;

const rank = (outcome: Outcome): number => OUTCOMES.indexOf(outcome);
const worst = (a: Outcome, b: Outcome): Outcome => (rank(a) > rank(b) ? a : b);

/** @param reports the lines of one client about one aspect, such as `failed 12 why` */
export function classify(reports: readonly string[], hasRecovered: boolean): Outcome {
  if (!hasRecovered || reports.some((line) => line.startsWith('lost'))) return 'lost';
  const failuresMs = reports.flatMap((line) => /^failed (\d+)/.exec(line)?.[1] ?? []).map(Number);
  if (failuresMs.filter((ms) => ms < PROMPT_MS).length >= MIN_REJECTIONS) return 'rejected';
  return failuresMs.length > 0 ? 'failed' : 'ok';
}

/** Keeps the worse outcome of each cell. */
export function merge(into: Table, from: Table): void {
  for (const [cell, outcome] of from) into.set(cell, worst(outcome, into.get(cell) ?? 'ok'));
}

/**
 * With three endpoints, chance decides which member these clients, or their streams, stay with.
 * They can then fare as with any single endpoint.
 */
const PICKS_AT_RANDOM =
  /^((patroni-\S+|python-etcd3|aetcd) all \w+|(go|npm-etcd3|jetcd|etcd-client-py) all (watch|lease))$/;

/**
 * The worst outcome that etcd can have in this cell.
 * @param down the members that exit. How many calls find their port closed, and how long each waits
 * for the restart, depends on timing alone
 * @throws Error if the cell was not recorded
 */
export function allowedIn(etcd: Table, cell: string, down: readonly Place[]): Outcome {
  const [fault, client, place, aspect] = cell.split(' ');
  const recorded = (where: Place): Outcome => {
    const outcome = etcd.get(`${fault} ${client} ${where} ${aspect}`);
    if (outcome === undefined) throw new Error(`no outcome for "${cell}": run with --record`);
    // jetcd gives up a watch if its connection breaks while it sends another call, with any server.
    const isKilled = down.includes(where) && fault !== 'leader-stopped';
    if (isKilled && client === 'jetcd' && aspect === 'watch') return 'lost';
    const findsPortClosed =
      down.includes(where) || (where === 'all' && down.length > 0 && outcome === 'failed');
    // Whether a few timeouts open this library's circuit breaker also depends on timing.
    const mayOpenBreaker = client === 'npm-etcd3' && outcome === 'failed';
    return findsPortClosed || mayOpenBreaker ? worst(outcome, 'rejected') : outcome;
  };
  const isRandom = PICKS_AT_RANDOM.test(`${client} ${place} ${aspect}`);
  return PLACES.filter((one) => isRandom || one === place)
    .map(recorded)
    .reduce(worst);
}

export function worseCells(ours: Table, etcd: Table, down: readonly Place[]): string[] {
  return [...ours].flatMap(([cell, outcome]) =>
    rank(outcome) > rank(allowedIn(etcd, cell, down)) ? cell : [],
  );
}

export const RUNS = 3;
/**
 * How many runs must show a worse outcome. Chance decides which call is in flight when a fault
 * starts, but it never excuses a loss.
 */
const RUNS_TO_FAIL: Record<Outcome, number> = { ok: Infinity, failed: RUNS, rejected: 2, lost: 1 };

/** @param runs the cells of each run so far that were worse than with etcd */
export function verdictOf(runs: readonly Table[]): 'pass' | 'repeat' | 'fail' {
  const missingRuns = runs
    .flatMap((run) => [...run])
    .map(([cell, outcome]) => RUNS_TO_FAIL[outcome] - runs.filter((run) => run.has(cell)).length);
  const fewest = Math.min(...missingRuns);
  if (fewest <= 0) return 'fail';
  return fewest <= RUNS - runs.length ? 'repeat' : 'pass';
}

/** One line for each fault and client, with a column for each place. */
export function format(table: Table): string {
  const names = new Set([...table.keys()].map((cell) => cell.split(' ', 2).join(' ')));
  const rows = [...names].map((name) => [
    ...name.split(' '),
    ...PLACES.map((place) => ASPECTS.map((one) => table.get(`${name} ${place} ${one}`)).join('/')),
  ]);
  return [['# fault', 'client', ...PLACES], ...rows]
    .map((row) =>
      row
        .map((word, i) => word.padEnd(i < 2 ? 18 : 23))
        .join(' ')
        .trimEnd(),
    )
    .join('\n');
}

export function parse(text: string): Table {
  const table: Table = new Map();
  for (const line of text.split('\n').filter((one) => /^\w/.test(one))) {
    const [fault, client, ...columns] = line.split(/ +/);
    for (const [i, place] of PLACES.entries())
      for (const [j, aspect] of ASPECTS.entries()) {
        const outcome = OUTCOMES.find((one) => one === columns[i]?.split('/')[j]);
        if (outcome === undefined) throw new Error(`cannot read the recorded line "${line}"`);
        table.set(`${fault} ${client} ${place} ${aspect}`, outcome);
      }
  }
  return table;
}

// Cron schedules in UTC, as a Kubernetes CronJob reads them: five fields, or a macro such as @daily.

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const WEEKDAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const MACROS: ReadonlyMap<string, string> = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
]);
const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
/** The longest time between two leap days. */
const HORIZON_MS = 9 * 366 * DAY_MS;

interface Field {
  readonly name: string;
  readonly least: number;
  readonly most: number;
  readonly words: readonly string[];
  readonly hint?: string;
}

const FIELDS: readonly Field[] = [
  { name: 'minute', least: 0, most: 59, words: [] },
  { name: 'hour', least: 0, most: 23, words: [] },
  { name: 'day of the month', least: 1, most: 31, words: [] },
  { name: 'month', least: 1, most: 12, words: MONTHS },
  // Unlike classic cron, Kubernetes does not accept 7 for Sunday.
  { name: 'day of the week', least: 0, most: 6, words: WEEKDAYS, hint: ' (Sunday is 0)' },
];

export interface Schedule {
  /** The matching values of each field. */
  readonly fields: readonly (readonly number[])[];
  /** Both day fields are restricted, so a day has to match only one of them. */
  readonly isEitherDay: boolean;
}

/** Returns why the text is invalid if it is not a schedule. */
export function parseSchedule(text: string): Schedule | string {
  const parts = (MACROS.get(text) ?? text).trim().split(/\s+/);
  if (parts.length !== FIELDS.length)
    return 'must be a cron schedule with five fields (minute hour day month weekday), such as 0 */6 * * *';
  const fields: number[][] = [];
  for (const [index, field] of FIELDS.entries()) {
    const terms = (parts[index] ?? '').split(',').map((term) => valuesOf(term, field));
    if (terms.some((values) => values.length === 0))
      return `invalid schedule: ${parts[index]} is not a valid ${field.name}; use ${field.least} to ${field.most}${field.hint ?? ''}`;
    fields.push(terms.flat());
  }
  const isRestricted = (index: number): boolean => !/(^|,)[*?](\/1)?(,|$)/.test(parts[index] ?? '');
  return { fields, isEitherDay: isRestricted(2) && isRestricted(4) };
}

/** The first scheduled time after `afterMs`; Infinity for a date that does not exist. */
export function nextRunMs({ fields, isEitherDay }: Schedule, afterMs: number): number {
  const has = (field: number, value: number): boolean => fields[field]?.includes(value) === true;
  const next = (ms: number, unitMs: number): number => (Math.floor(ms / unitMs) + 1) * unitMs;
  for (let ms = next(afterMs, MINUTE_MS); ms < afterMs + HORIZON_MS;) {
    const at = new Date(ms);
    const [isDate, isWeekday] = [has(2, at.getUTCDate()), has(4, at.getUTCDay())];
    const isDay = isEitherDay ? isDate || isWeekday : isDate && isWeekday;
    if (!isDay || !has(3, at.getUTCMonth() + 1)) ms = next(ms, DAY_MS);
    else if (has(1, at.getUTCHours()) && has(0, at.getUTCMinutes())) return ms;
    else ms += MINUTE_MS;
  }
  return Infinity;
}

/** `*`, `5` or `1-5`, each with an optional `/step`. Empty if the term is invalid. */
function valuesOf(term: string, field: Field): number[] {
  const [range = '', stepText, ...rest] = term.split('/');
  const step = /^\d+$/.test(stepText ?? '1') ? Number(stepText ?? '1') : 0;
  const isAll = range === '*' || range === '?';
  const ends = isAll
    ? [field.least, field.most]
    : range.split('-').map((end) => valueOf(end, field));
  const [from = NaN, to = stepText === undefined ? from : field.most] = ends;
  const isInRange = from >= field.least && to <= field.most && from <= to;
  if (rest.length > 0 || step === 0 || ends.length > 2 || !isInRange) return [];
  return Array.from({ length: to - from + 1 }, (_, i) => from + i).filter((_, i) => i % step === 0);
}

function valueOf(text: string, { least, words }: Field): number {
  const word = words.indexOf(text.toLowerCase());
  if (word >= 0) return word + least;
  return /^\d+$/.test(text) ? Number(text) : NaN;
}

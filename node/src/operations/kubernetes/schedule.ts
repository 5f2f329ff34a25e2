// Cron schedules in UTC, as a Kubernetes CronJob reads them: five fields, or a macro such as
// @daily.
import { Cron } from 'croner';

const MACRO = /^@(yearly|annually|monthly|weekly|daily|midnight|hourly)$/;
/** `*`, `5` or `1-5`, each with an optional `/step`. croner also accepts `L`, `W`, `#` and `+`. */
const TERM = /^(?:[*?]|(?<from>\d+|[a-z]{3})(?:-(?<to>\d+|[a-z]{3}))?)(?:\/(?<step>\d+))?$/i;

const FIELDS = [
  { name: 'minute', least: 0, most: 59, hint: '' },
  { name: 'hour', least: 0, most: 23, hint: '' },
  { name: 'day of the month', least: 1, most: 31, hint: '' },
  { name: 'month', least: 1, most: 12, hint: '' },
  // Unlike classic cron, Kubernetes does not accept 7 for Sunday.
  { name: 'day of the week', least: 0, most: 6, hint: ' (Sunday is 0)' },
] as const;

type Field = (typeof FIELDS)[number];

export type Schedule = Pick<Cron, 'nextRun'>;

/** Returns why the text is invalid if it is not a schedule. */
export function parseSchedule(text: string): Schedule | string {
  if (MACRO.test(text)) return inUtc(text);
  const parts = text.trim().split(/\s+/);
  if (parts.length !== FIELDS.length)
    return 'must be a cron schedule with five fields (minute hour day month weekday), such as 0 */6 * * *';
  const translated: string[] = [];
  for (const [index, field] of FIELDS.entries()) {
    const part = parts[index] ?? '';
    const terms = part.split(',').map((term) => translate(term, field));
    if (!terms.every((term) => term !== undefined && isValid(term, field)))
      return `invalid schedule: ${part} is not a valid ${field.name}; use ${field.least} to ${field.most}${field.hint}`;
    // If neither day field has a plain `*`, a day has to match only one of them.
    translated.push(terms.includes('*') ? '*' : terms.join(','));
  }
  return inUtc(translated.join(' '));
}

/** The first scheduled time after `afterMs`; Infinity for a date that does not exist. */
export const nextRunMs = (schedule: Schedule, afterMs: number): number =>
  schedule.nextRun(new Date(afterMs))?.getTime() ?? Infinity;

const inUtc = (pattern: string): Schedule => new Cron(pattern, { utcOffset: 0 });

/** Spells a term so that croner reads it as Kubernetes does. Undefined if Kubernetes rejects it. */
function translate(term: string, { least, most }: Field): string | undefined {
  const groups = TERM.exec(term)?.groups;
  if (groups === undefined) return undefined;
  const { from, to, step } = groups;
  if (Number(from) > most || Number(to) > most) return undefined;
  if (from === undefined && Number(step ?? 1) === 1) return '*';
  const first = from ?? least;
  const last = to ?? (step === undefined ? from : most);
  // croner rejects a step that is longer than the field, and reads `mon-sun` as ending on day 7.
  const stride = Math.min(Number(step ?? 1), most - least + 1);
  return `${first}-${last}/${stride}`.replace(/-sun\//i, '-0/');
}

function isValid(term: string, field: Field): boolean {
  try {
    inUtc(FIELDS.map((each) => (each === field ? term : '*')).join(' '));
    return true;
  } catch {
    return false;
  }
}

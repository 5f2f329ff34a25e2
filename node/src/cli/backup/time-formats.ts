// Parses the timestamps that logs, Go, `date`, kubectl and Grafana print. Date.parse is not used,
// because it guesses: it lets a zone name override an offset, supplies missing years, and turns
// February 30 into a day in March.
import { durationMs } from '../../server-flags/duration.ts';

export type ParsedTime =
  | { readonly time: Date; readonly hasZone: boolean }
  /** What is wrong, and how to fix it. */
  | { readonly problem: string };

type Fields = Readonly<Record<string, string | undefined>>;

const MONTHS =
  'january february march april may june july august september october november december'.split(
    ' ',
  );
const WEEKDAYS = 'sunday monday tuesday wednesday thursday friday saturday'.split(' ');

/** Offsets in hours. Names that several zones use, such as CST, IST, BST and PST, are left out. */
const ZONE_NAMES = new Map(
  Object.entries({
    '-7': 'MST PDT',
    '-6': 'MDT',
    '-5': 'EST',
    '-4': 'EDT',
    0: 'Z UT UTC GMT WET',
    1: 'CET WEST',
    2: 'CEST EET',
    3: 'EEST MSK',
    8: 'HKT',
    9: 'JST KST',
    10: 'AEST',
    11: 'AEDT',
    12: 'NZST',
    13: 'NZDT',
  }).flatMap(([hours, names]) => names.split(' ').map((name) => [name, Number(hours)] as const)),
);

const WEEKDAY = '(?:(?<weekday>[a-z]{3,9}),? )?';
const YEAR = String.raw`(?<year>\d{4})`;
const MONTH = '(?<month>[a-z]{3,9})';
const DAY = String.raw`(?<day>\d\d?)`;
const FRACTION = String.raw`(?:[.,](?<fraction>\d+))?`;
const SECONDS = String.raw`(?::(?<second>\d\d)${FRACTION})?`;
const HALF_OF_DAY = String.raw`(?: ?(?<half>[ap]m)\b)?`;
const CLOCK = String.raw`(?<hour>\d\d?):(?<minute>\d\d)${SECONDS}${HALF_OF_DAY}`;
const COMPACT_CLOCK = String.raw`(?<hour>\d\d)(?<minute>\d\d)(?<second>\d\d)${FRACTION}`;
const ZONE = '(?: ?(?<zone>[a-z+-].*))?';

const LAYOUTS = [
  // RFC 3339, Go, systemd, Grafana
  String.raw`${WEEKDAY}${YEAR}[-/](?<month>\d\d)[-/](?<day>\d\d)(?:[t ]${CLOCK}${ZONE})?`,
  // The start of a backup's name
  String.raw`${YEAR}(?<month>\d\d)(?<day>\d\d)t${COMPACT_CLOCK}${ZONE}`,
  // `date`, in American and British order
  `${WEEKDAY}${MONTH} ${DAY} ${CLOCK}${ZONE} ${YEAR}`,
  `${WEEKDAY}${DAY} ${MONTH} ${CLOCK}${ZONE} ${YEAR}`,
  // Git
  `${WEEKDAY}${MONTH} ${DAY} ${CLOCK} ${YEAR}${ZONE}`,
  // JavaScript
  `${WEEKDAY}${MONTH} ${DAY},? ${YEAR},? ${CLOCK}${ZONE}`,
  // RFC 2822, `kubectl describe`, access logs
  `${WEEKDAY}${DAY}[ /]${MONTH}[ /]${YEAR}[ :]${CLOCK}${ZONE}`,
].map((layout) => new RegExp(`^${layout}$`, 'i'));

/**
 * After an offset, Go adds the zone's name, or the offset again if it has none. JavaScript adds a
 * name in parentheses.
 */
const AFTER_OFFSET = String.raw`(?: (?<name>[a-z]+|[+-]\d\d(?:\d\d)?)| \([^()]+\))?`;
const OFFSET = new RegExp(
  String.raw`^(?:UTC|GMT)?(?<offset>[+-](?:\d\d?(?::\d\d)?|\d{4}))${AFTER_OFFSET}$`,
  'i',
);
const AGO = /^(?:now ?- ?|-)?(?<duration>\d[\d.a-z]*[dhms])(?: ago)?$/;
/** Seconds as `date -d` takes them, or milliseconds as in Grafana's URLs. */
const UNIX = /^(?:@(?<seconds>\d{1,10})(?:\.(?<fraction>\d+))?|(?<ms>\d{13}))$/;
const MONOTONIC_READING = / m=[+-]\d+\.\d+$/;

const USAGE = 'use the format 2026-11-21T07:00:00Z, or a duration before now such as 10m or 1d';

/** A time without a zone is read in the local zone, and a date alone in UTC. */
export function parseTime(given: string, nowMs: number): ParsedTime {
  const text = given.trim().replaceAll(/\s+/g, ' ').replace(MONOTONIC_READING, '');
  const timeMs = relativeMs(text, nowMs) ?? unixMs(text);
  if (timeMs !== undefined)
    return timeMs >= 0 ? { time: new Date(timeMs), hasZone: true } : { problem: USAGE };
  if (/^\d{10}(\.\d+)?$/.test(text))
    return { problem: `write @${text} for a Unix time, or use --revision for a revision` };
  const fields = LAYOUTS.map((layout) => layout.exec(text)?.groups).find(Boolean);
  return fields === undefined ? { problem: USAGE } : timeOfFields(fields);
}

function relativeMs(text: string, nowMs: number): number | undefined {
  const agoMs = text === 'now' ? 0 : durationMs(AGO.exec(text)?.groups?.['duration'] ?? '');
  return agoMs === undefined ? undefined : nowMs - agoMs;
}

function unixMs(text: string): number | undefined {
  const { seconds, fraction, ms } = UNIX.exec(text)?.groups ?? {};
  if (seconds !== undefined) return Number(seconds) * 1000 + fractionMs(fraction);
  return ms === undefined ? undefined : Number(ms);
}

/** Rounds down, so that a restore contains no later write. */
function fractionMs(digits = ''): number {
  return Number(digits.padEnd(3, '0').slice(0, 3));
}

function timeOfFields(fields: Fields): ParsedTime {
  const { weekday, zone, hour } = fields;
  const wall = wallClockOf(fields);
  if (wall === undefined) return { problem: 'this date or time of day does not exist' };
  if (weekday !== undefined && indexOfName(WEEKDAYS, weekday) !== wall.getUTCDay())
    return { problem: `${wall.toISOString().slice(0, 10)} is not a ${weekday}; check the date` };
  if (hour === undefined) return { time: wall, hasZone: false };
  if (zone === undefined)
    return { time: new Date(wall.toISOString().slice(0, -1)), hasZone: false };
  const minutes = zoneMinutes(zone);
  if (minutes === undefined)
    return {
      problem: `the time zone ${zone} is unknown or ambiguous; replace it with Z for UTC, or an offset such as +08:00`,
    };
  return { time: new Date(wall.getTime() - minutes * 60_000), hasZone: true };
}

/** The date and time of day as if they were in UTC, or undefined if they do not exist. */
function wallClockOf(fields: Fields): Date | undefined {
  const { month = '', half, fraction } = fields;
  const field = (name: string): number => Number(fields[name] ?? 0);
  if (half !== undefined && (field('hour') < 1 || field('hour') > 12)) return undefined;
  const hour =
    half === undefined ? field('hour') : (field('hour') % 12) + (/p/i.test(half) ? 12 : 0);
  const monthIndex = /\d/.test(month) ? Number(month) - 1 : indexOfName(MONTHS, month);
  const parts = [
    field('year'),
    monthIndex,
    field('day'),
    hour,
    field('minute'),
    field('second'),
  ] as const;
  const wall = new Date(Date.UTC(...parts, fractionMs(fraction)));
  const actual = [
    wall.getUTCFullYear(),
    wall.getUTCMonth(),
    wall.getUTCDate(),
    wall.getUTCHours(),
    wall.getUTCMinutes(),
    wall.getUTCSeconds(),
  ];
  return actual.join() === parts.join() ? wall : undefined;
}

function indexOfName(names: readonly string[], abbreviation: string): number {
  return names.findIndex((name) => name.startsWith(abbreviation.toLowerCase()));
}

/** Minutes east of UTC. Undefined if the zone is unknown, or its name contradicts its offset. */
function zoneMinutes(zone: string): number | undefined {
  const { offset, name } = OFFSET.exec(zone)?.groups ?? {};
  if (offset === undefined) {
    const hours = ZONE_NAMES.get(zone.toUpperCase());
    return hours === undefined ? undefined : hours * 60;
  }
  const [, hours, minutes = 0] = /^.(\d\d?):?(\d\d)?$/.exec(offset) ?? [];
  if (Number(hours) > 23 || Number(minutes) > 59) return undefined;
  const total = (offset.startsWith('-') ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
  if (name === undefined) return total;
  // After an offset, AM or PM would change the hour.
  return !/^[ap]m$/i.test(name) && (zoneMinutes(name) ?? total) === total ? total : undefined;
}

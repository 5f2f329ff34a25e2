// Times on the command line: a date and time, or a duration before now.
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { parseTime } from './time-formats.ts';

/** @throws UsageError */
export function timeOf(flags: Flags, name: string, nowMs = Date.now()): Date {
  return parseFlag(flags, name, nowMs).time;
}

/**
 * A time without a zone depends on the machine, and a Job's zone is rarely the operator's.
 * @throws UsageError
 */
export function checkZone(flags: Flags, name: string): void {
  if (parseFlag(flags, name, Date.now()).hasZone) return;
  throw new UsageError(
    `--${name} ${flags.text(name)} has no time zone: add Z for UTC or an offset, as in 2026-11-21T07:00:00Z or 2026-11-21T08:00:00+01:00`,
  );
}

function parseFlag(flags: Flags, name: string, nowMs: number): { time: Date; hasZone: boolean } {
  const text = flags.text(name);
  const parsed = parseTime(text, nowMs);
  if ('problem' in parsed) throw new UsageError(`invalid --${name} ${text}: ${parsed.problem}`);
  return parsed;
}

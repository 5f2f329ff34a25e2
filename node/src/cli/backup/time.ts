// Times on the command line: a date and time, or a duration before now.
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { note } from '../../terminal/progress.ts';
import { parseTime } from './time-formats.ts';

/** @throws UsageError */
export function timeOf(flags: Flags, name: string, nowMs = Date.now()): Date {
  return parseFlag(flags, name, nowMs).time;
}

/**
 * A time without a zone depends on the machine, and a Job's zone is rarely the operator's.
 * @param isRequired false only reports how the time was read
 * @throws UsageError
 */
export function checkZone(flags: Flags, name: string, isRequired: boolean): void {
  const { time, hasZone } = parseFlag(flags, name, Date.now());
  if (hasZone) return;
  const problem = `--${name} ${flags.text(name)} has no time zone`;
  if (!isRequired) return note(`${problem}, and is read as ${time.toISOString()}`);
  throw new UsageError(
    `${problem}: add Z for UTC or an offset, as in 2026-11-21T07:00:00Z or 2026-11-21T08:00:00+01:00`,
  );
}

function parseFlag(flags: Flags, name: string, nowMs: number): { time: Date; hasZone: boolean } {
  const text = flags.text(name);
  const parsed = parseTime(text, nowMs);
  if ('problem' in parsed) throw new UsageError(`invalid --${name} ${text}: ${parsed.problem}`);
  return parsed;
}

// Times on the command line: a date and time with a zone, or a duration before now.
import { durationMs } from '../../../store/server-flags/duration.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';

/**
 * A zone is required, because a Job's zone is rarely the operator's. Fractions of a millisecond are
 * rounded down, so that a restore contains no later write.
 * @throws UsageError
 */
export function timeOf(flags: Flags, name: string, nowMs = Date.now()): Date {
  const text = flags.text(name).trim();
  const agoMs = /^\d.*[dhms]$/.test(text) ? durationMs(text) : undefined;
  if (agoMs !== undefined && agoMs <= nowMs) return new Date(nowMs - agoMs);
  try {
    return new Date(Temporal.Instant.from(text).epochMilliseconds);
  } catch {
    throw new UsageError(
      `invalid --${name} ${text}: use an existing date and time with a time zone, such as 2026-11-21T07:00:00Z or 2026-11-21T08:00:00+01:00, or a duration before now, such as 10m or 1d`,
    );
  }
}

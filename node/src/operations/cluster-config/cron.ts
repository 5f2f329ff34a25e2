// Validates CronJob schedules: five fields, or a macro such as @daily.
import { parseSchedule } from '../kubernetes/schedule.ts';
import { pattern, text } from './fields.ts';

const MACRO = '@(yearly|annually|monthly|weekly|daily|midnight|hourly)';
const FIELD = '[0-9a-zA-Z*?,/-]+';
/** A schedule's syntax. It does not check the ranges of the fields. */
const SHAPE = new RegExp(`^(${MACRO}|${FIELD}( +${FIELD}){4})$`);

/** Why a schedule is invalid, or undefined if Kubernetes accepts it. */
export function cronProblem(schedule: string): string | undefined {
  const parsed = parseSchedule(schedule);
  return typeof parsed === 'string' ? parsed : undefined;
}

export const schedule = (example: string) =>
  text(`a quoted cron schedule, such as "${example}"`)
    .superRefine((value, context) => {
      const problem = cronProblem(value);
      if (problem !== undefined) context.addIssue({ code: 'custom', message: problem });
    })
    .meta(pattern(SHAPE));

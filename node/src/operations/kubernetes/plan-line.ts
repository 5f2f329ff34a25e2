// How a restore in a Job passes its plan to the command that started it: as one line of JSON in the
// pod's log.
import { z } from 'zod';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';

/** Set to `json` in the Job. */
export const PLAN_FORMAT_VARIABLE = 'BINNACLE_PLAN_FORMAT';

export interface PlanLine {
  readonly text: string;
  readonly warnings: readonly string[];
  /** The flags that select exactly this point: "the latest" moves on while the prompt is open. */
  readonly selection: readonly string[];
}

export const planLine = (plan: PlanLine): string => `${JSON.stringify({ plan })}\n`;

const texts = z.array(z.string());
const stored: z.ZodType<{ plan: PlanLine }> = z.object({
  plan: z.object({ text: z.string(), warnings: texts, selection: texts }),
});

/** Undefined for any other line, and for a damaged plan. */
export const planIn = (line: string): PlanLine | undefined =>
  line.startsWith('{"plan":') ? jsonRecordIn(stored, line)?.plan : undefined;

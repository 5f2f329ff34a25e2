// Repeats the pass over the declared clients: until it succeeds in the job, and forever in the Deployment.
import { messageOf } from '../../base/index.ts';
import { failed } from '../messages.ts';
import type { JobOptions } from '../run.ts';
import { LOCKED_OUT } from './accounts.ts';
import { NotYet, type ClientJob, type ClientWorld } from './job.ts';

const RETRY_MS = 2_000;
/** A new Role takes a moment to be created and to take effect, and cert-manager to issue a certificate. */
const PROBLEM_WAIT_MS = 30_000;
const WATCH_INTERVAL_MS = 10_000;
/** Events expire after an hour, so a lasting problem is reported again. */
const REPORT_EVERY_PASSES = 180;
/** The pass on which a problem is first reported. Shorter ones are part of any deployment. */
const FIRST_REPORTED_PASS = 6;

interface Outcome {
  readonly problems: readonly string[];
  readonly error?: unknown;
}

function attempt(job: ClientJob): Promise<Outcome> {
  return job.sync().then(
    (problems) => ({ problems }),
    (error: unknown) => ({ problems: [`clients: ${messageOf(error)}`], error }),
  );
}

/**
 * One client's problem is only reported, because a failed Job would block the deployment for all. But
 * a deployment that locks a client out must not report success.
 * @returns the problems that make the job fail, after a reasonable wait
 */
export async function settleClients(
  job: ClientJob,
  { now, sleep, print, emitEvent }: ClientWorld,
  { gateTimeoutMs }: JobOptions,
): Promise<readonly string[]> {
  let shown = '';
  let sinceMs = now().getTime();
  let wasError = true;
  for (;;) {
    const { problems, error } = await attempt(job);
    const text = problems.join('; ');
    if (text !== shown && text !== '') print(text);
    shown = text;
    if (text === '' || (error instanceof NotYet && error.isOpenEnded)) return [];
    if (wasError && error === undefined) [sinceMs, wasError] = [now().getTime(), false];
    const limitMs = error === undefined ? PROBLEM_WAIT_MS : gateTimeoutMs;
    if (now().getTime() - sinceMs > limitMs) {
      if (error !== undefined || text.includes(LOCKED_OUT)) return problems;
      await emitEvent(failed(text));
      return [];
    }
    await sleep(RETRY_MS);
  }
}

export async function watchClients(
  job: ClientJob,
  { sleep, print, emitEvent }: ClientWorld,
): Promise<never> {
  let shown: string | undefined;
  for (let passes = 1; ; passes++) {
    const { problems, error } = await attempt(job);
    const text = problems.join('; ');
    if (text !== shown) {
      print(text || 'clients are up to date');
      [shown, passes] = [text, 1];
    }
    const isDue = passes % REPORT_EVERY_PASSES === FIRST_REPORTED_PASS;
    if (text !== '' && isDue && !(error instanceof NotYet)) await emitEvent(failed(text));
    await sleep(WATCH_INTERVAL_MS);
  }
}

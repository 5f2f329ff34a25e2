// cert-manager and the user change their Secrets at any time, and a short-lived certificate cannot wait
// for the daily job.
import { messageOf } from '../base/index.ts';
import type { KitFile } from '../kubernetes/index.ts';
import { UP_TO_DATE, failed } from './messages.ts';
import { newestKit } from './objects.ts';
import { TlsJob, type JobOptions, type JobWorld } from './run.ts';

const INTERVAL_MS = 10_000;
/** Events expire after an hour, so a lasting problem is reported again. */
const REPORT_EVERY_PASSES = 180;
/** Secrets that are replaced one at a time can be invalid for a moment. */
const FIRST_REPORTED_PASS = 3;

export async function followIssuer(
  world: JobWorld,
  mounted: KitFile,
  options: JobOptions,
): Promise<never> {
  const print = (line: string) => (line === UP_TO_DATE ? undefined : world.print(line));
  let shown = '';
  for (let passes = 1; ; passes++) {
    const problem = await pass({ ...world, print }, mounted, options).then(() => '', messageOf);
    if (problem !== shown) {
      world.print(problem || UP_TO_DATE);
      [shown, passes] = [problem, 1];
    }
    if (problem !== '' && passes % REPORT_EVERY_PASSES === FIRST_REPORTED_PASS)
      await world.emitEvent(failed(problem));
    await world.sleep(INTERVAL_MS);
  }
}

async function pass(world: JobWorld, mounted: KitFile, options: JobOptions): Promise<void> {
  const kit = await newestKit(world.api, mounted);
  if (kit === undefined) return;
  const { certManager, provided, trustBundle } = kit.tls;
  if ((certManager ?? provided ?? trustBundle) === undefined) return;
  await new TlsJob(world, kit, { ...options, skipsProbe: true }).run();
}

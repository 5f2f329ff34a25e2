// What cannot wait for the daily job: certificates that cert-manager or the user change, claims that
// the StatefulSet creates, and members that cannot be scheduled.
import { messageOf } from '../base/index.ts';
import type { KitFile } from '../kubernetes/index.ts';
import { UP_TO_DATE, failed } from './messages.ts';
import { newestKit } from './objects.ts';
import { admitPinnedMembers } from './pinned-members.ts';
import { TlsJob, type JobOptions, type JobWorld } from './run.ts';
import { VolumeJob, type VolumeWorld } from './volumes/replace.ts';

const INTERVAL_MS = 10_000;
/** Events expire after an hour, so a lasting problem is reported again. */
const REPORT_EVERY_PASSES = 180;
/** Secrets that are replaced one at a time can be invalid for a moment. */
const FIRST_REPORTED_PASS = 3;

export function followIssuer(
  world: JobWorld,
  mounted: KitFile,
  options: JobOptions,
): Promise<never> {
  const print = (line: string) => (line === UP_TO_DATE ? undefined : world.print(line));
  return repeat(world, UP_TO_DATE, async () => {
    const kit = await newestKit(world.api, mounted);
    if (kit === undefined) return;
    const { certManager, provided, trustBundle } = kit.tls;
    if ((certManager ?? provided ?? trustBundle) === undefined) return;
    await new TlsJob({ ...world, print }, kit, { ...options, skipsProbe: true }).run();
  });
}

export function followMembers(
  world: VolumeWorld,
  mounted: KitFile,
  options: JobOptions,
): Promise<never> {
  const volumes = new VolumeJob(world, mounted, options);
  return repeat(world, 'checked the volumes and the placement again', async () => {
    await admitPinnedMembers(world, mounted);
    await volumes.keepUp();
  });
}

/** @param recovered printed when a problem is over */
async function repeat(
  { print, emitEvent, sleep }: Pick<JobWorld, 'print' | 'emitEvent' | 'sleep'>,
  recovered: string,
  pass: () => Promise<void>,
): Promise<never> {
  let shown = '';
  for (let passes = 1; ; passes++) {
    const problem = await pass().then(() => '', messageOf);
    if (problem !== shown) {
      print(problem || recovered);
      [shown, passes] = [problem, 1];
    }
    if (problem !== '' && passes % REPORT_EVERY_PASSES === FIRST_REPORTED_PASS)
      await emitEvent(failed(problem));
    await sleep(INTERVAL_MS);
  }
}

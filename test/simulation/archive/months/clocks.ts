// Clocks that jump either way, briefly or for good, and the promises of docs/design/clocks.md.
import { expect } from 'vitest';
import {
  isBackupError,
  recoverableRanges,
  timeText,
} from '../../../../node/src/operations/backup/index.ts';
import { listChanges } from '../../../../node/src/operations/recovery/index.ts';
import { listedTimelines, restore } from './invariants.ts';
import { DAY_MS, SETTINGS, type ClockOwner, type Site } from './site.ts';

const HOUR_MS = 3_600_000;
const JUMPS_MS = [4_000, 50_000, 420_000, HOUR_MS, 3 * DAY_MS, 40 * DAY_MS, 400 * DAY_MS];
/** `passDays` leaps this far at most. */
const LEAP_MS = 9 * DAY_MS;

function jump(site: Site, owner: ClockOwner, byMs: number): void {
  site.note(`the ${owner}'s clock jumps by ${byMs} ms`);
  site.errorsMs[owner] += byMs;
}

function randomJumpMs({ random }: Site): number {
  return random.pick([-1, 1]) * random.pick(JUMPS_MS);
}

/** Runs `work`, and returns the true times just after its writes. */
async function timesDuring(site: Site, work: () => Promise<void>): Promise<number[]> {
  const { history } = site.production.model;
  const { length } = history;
  await work();
  const timesMs = history.slice(length).map(({ timeMs }) => timeMs + 200);
  // The archive must reach beyond the last of them.
  await site.wait(1_000);
  await site.write(1);
  await site.wait(10_000);
  return timesMs;
}

/**
 * A restore gives the state of that true time, or fails and offers revisions.
 * @param offsetMs what the leader's clock shows when it is not jumping, minus the true time
 */
async function checkTimes(site: Site, timesMs: readonly number[], offsetMs: number): Promise<void> {
  for (const timeMs of timesMs) {
    const outcome = await restore(site, { time: new Date(timeMs + offsetMs) }).catch(
      (error: unknown) => {
        if (!isBackupError(error)) throw error;
        expect(error.message).toContain('--revision');
      },
    );
    if (outcome) expect(site.production.model.statesAt(timeMs)).toContainEqual(outcome.state);
  }
}

/** `backup changes` lists every revision of the period, whatever its timestamp. */
async function checkChanges(site: Site, sinceMs: number, offsetMs: number): Promise<void> {
  const listed = new Set<number>();
  const selection = { prefixes: [''], namespaces: [], kubernetesPrefix: '' };
  const query = { selection, sinceMs: sinceMs + offsetMs, untilMs: site.nowMs + offsetMs };
  for (const range of recoverableRanges(await listedTimelines(site))) {
    await listChanges(site.source, range, query, async (changes) => {
      for (const { revision } of changes) listed.add(revision);
    });
  }
  const { history } = site.production.model;
  const missing = history.filter(
    ({ timeMs, state: { revision } }, i) =>
      timeMs >= sinceMs && revision > history[i - 1]!.state.revision && !listed.has(revision),
  );
  expect(missing).toEqual([]);
}

/** The oldest point of the window is restorable, and a wrong clock delays pruning by one window. */
export async function checkWindow(site: Site): Promise<void> {
  const { windowMs } = SETTINGS;
  const [range, ...others] = recoverableRanges(await listedTimelines(site));
  expect(others).toEqual([]);
  const oldestMs = site.savedAtMs.get(range!.bases[0].name)!;
  const firstMs = Math.min(...site.savedAtMs.values());
  expect(oldestMs).toBeLessThanOrEqual(Math.max(site.nowMs - windowMs + HOUR_MS, firstMs));
  const dates = range!.bases.map(({ name, archive }) => `${name} ${timeText(archive.end.timeMs)}`);
  expect(site.nowMs - oldestMs, dates.join('\n')).toBeLessThan(2 * windowMs + 2 * LEAP_MS);
}

async function briefly(site: Site, owner: ClockOwner): Promise<void> {
  const { random, errorsMs, nowMs: sinceMs } = site;
  const byMs = randomJumpMs(site);
  const timesMs = await timesDuring(site, async () => {
    await site.write(1);
    await site.wait(300);
    jump(site, owner, byMs);
    await site.write(random.pick([1, 4]));
    await site.wait(random.pick([300, 8_000]));
    // A pause can hide a jump that is shorter than it.
    await site.write(1);
    await site.wait(300);
    jump(site, owner, -byMs);
    await site.write(2);
  });
  await checkTimes(site, timesMs, errorsMs.leader);
  await checkChanges(site, sinceMs, errorsMs.leader);
}

/** Any earlier error is corrected at the same moment. */
async function forGood(site: Site, owner: ClockOwner): Promise<void> {
  const { errorsMs } = site;
  Object.assign(errorsMs, { leader: 0, archiver: 0, bucket: 0 });
  jump(site, owner, randomJumpMs(site));
  await site.wait(10_000);
  await checkTimes(site, await timesDuring(site, () => site.write(3)), errorsMs.leader);
}

export const CLOCK_STEPS: Readonly<Record<string, (site: Site) => Promise<void>>> = {
  'the leader’s clock is wrong briefly': (site) => briefly(site, 'leader'),
  'the leader’s clock jumps for good': (site) => forGood(site, 'leader'),
  'another clock is wrong briefly': (site) => briefly(site, site.unreliable),
  'another clock jumps for good': (site) => forGood(site, site.unreliable),

  async 'leaders with different clocks alternate'(site) {
    const { errorsMs } = site;
    const offsetMs = errorsMs.leader;
    const byMs = randomJumpMs(site);
    const timesMs = await timesDuring(site, async () => {
      for (const sign of [1, -1, 1, -1]) {
        jump(site, 'leader', sign * byMs);
        await site.write(1);
        await site.wait(1_500);
      }
    });
    await checkTimes(site, timesMs, offsetMs);
  },
};

// Whatever is reported as restorable restores to the model's state, and no restore gives another
// state without a warning.
import { expect } from 'vitest';
import {
  coverageOf,
  isBackupError,
  keyIdsOf,
  loadArchive,
  withKeys,
  type Timeline,
} from '../../../../node/src/operations/backup/index.ts';
import {
  findRestorePoint,
  scopeOf,
  withStateAt,
  type RestorePoint,
} from '../../../../node/src/operations/recovery/index.ts';
import { messageOf } from '../../../../node/src/foundation/base/index.ts';
import type { PointChoice } from '../../../../node/src/operations/recovery/point-in-time/restore-point.ts';
import { stateOf, type State } from './model.ts';
import type { Site } from './site.ts';

/** As `backup list` sees them. */
export async function listedTimelines(site: Site): Promise<Timeline[]> {
  const { timelines } = await loadArchive(site.bucket);
  return timelines.map((timeline) => withKeys(timeline, keyIdsOf(site.key)));
}

/** Lists no more than the choice needs, as in a large archive. */
export async function pointFor(
  site: Site,
  choice: PointChoice,
  budget?: number,
): Promise<RestorePoint> {
  const catalog = await loadArchive(site.bucket, {
    ...scopeOf(choice),
    ...(budget === 0 && { budget }),
  });
  return findRestorePoint(site.source, catalog, choice);
}

export async function restore(
  site: Site,
  choice: PointChoice,
): Promise<RestorePoint & { state: State }> {
  site.note(`restoring ${JSON.stringify(choice)}`);
  const point = await pointFor(site, choice, site.random.pick([0, undefined]));
  const state = await withStateAt(site.source, point, (replay) => Promise.resolve(stateOf(replay)));
  return { ...point, state };
}

/** Undefined if the restore fails or warns. */
async function silentRestore(site: Site, choice: PointChoice): Promise<State | undefined> {
  try {
    const { state, warnings } = await restore(site, choice);
    return warnings.length === 0 ? state : undefined;
  } catch (error) {
    if (isBackupError(error)) return undefined;
    throw error;
  }
}

/** The status, `doctor` and the metrics show this report. */
export async function checkStatus(site: Site): Promise<void> {
  const { archiving, model } = site.production;
  const status = archiving.status();
  expect(status).toMatchObject({ lagMs: 0, error: '' });
  const { state } = await restore(site, { timeline: status?.timeline });
  expect(state).toEqual(model.state);
}

export async function checkListedPoints(site: Site): Promise<void> {
  const { random } = site;
  const timelines = await listedTimelines(site);
  const spans = coverageOf(timelines).filter((span) => span.state === 'recoverable');
  for (const span of [spans.at(-1)!, random.pick(spans)]) {
    const { timeline, fromRevision, toRevision } = span;
    const { model } = site.clusterOf(timelines.find(({ id }) => id === timeline)!.cluster.id);
    const fromMs = Date.parse(span.from);
    const toMs = Date.parse(span.to);
    const afterWrites = model.history.map(({ timeMs }) => timeMs + 200);
    const timeMs = random.pick([
      fromMs,
      toMs,
      ...afterWrites.filter((ms) => ms > fromMs && ms < toMs),
    ]);
    await restore(site, { timeline, time: new Date(timeMs) }).then(
      ({ state }) => expect(model.statesAt(timeMs)).toContainEqual(state),
      (error: unknown) => {
        // A leap of the simulated time looks like a jump of the leader's clock.
        const [, offered] = /no timestamps.* at revision (\d+) /.exec(messageOf(error)) ?? [];
        const revisions = model.statesAt(timeMs).map(({ revision }) => revision);
        expect(revisions, messageOf(error)).toContain(Number(offered));
      },
    );
    const revision = fromRevision + random.below(toRevision - fromRevision + 1);
    const { state, warnings } = await restore(site, { timeline, revision });
    if (warnings.length === 0) expect(state).toEqual(model.lastWith(revision));
    else expect(model.history.map((one) => one.state)).toContainEqual({ ...state, revision });
  }
}

/** An operator who names no timeline means production. */
export async function checkSilentChoices(site: Site): Promise<void> {
  const { random, eras, production } = site;
  const latest = await silentRestore(site, {});
  if (latest !== undefined) expect(latest).toEqual(production.model.state);
  const { model } = random.pick(eras.slice(-2)).cluster;
  const timeMs = random.pick(model.history.slice(-25)).timeMs + 200;
  const era = eras.findLast(({ sinceMs }) => sinceMs <= timeMs);
  const atTime = await silentRestore(site, { time: new Date(timeMs) });
  if (atTime !== undefined) expect(era?.cluster.model.statesAt(timeMs)).toContainEqual(atTime);
  const { revision } = random.pick(model.history.slice(-25)).state;
  const atRevision = await silentRestore(site, { revision });
  if (atRevision !== undefined) expect(atRevision).toEqual(model.lastWith(revision));
}

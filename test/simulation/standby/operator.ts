// What an operator does in the stories, and looks for. STANDBY_SEEDS=FIRST-LAST selects schedules.
import { downloadSnapshot, restoreCluster } from '../faults/restore.ts';
import type { Schedule } from './schedule.ts';
import { UNOBSERVED, type SimSite } from './site.ts';

const [first = 1, last = first] = (
  process.env['STANDBY_SEEDS'] ?? (process.env['REPETITIONS'] ? '1-50' : '1-2')
)
  .split('-')
  .map(Number);
export const SEEDS = Array.from({ length: last - first + 1 }, (_, i) => first + i);

export const follows = (site: SimSite, source: SimSite, revision = 0) =>
  site.state.followed?.installation.id === source.installationId &&
  site.pods.every(
    ({ progress }) =>
      progress?.source === source.clusterName &&
      /^$|was used before/.test(progress.problem) &&
      progress.revision >= revision,
  );

export const oldData = ({ pods }: SimSite) =>
  pods.filter(({ host }) => host.disk.paths().some((path) => /old-.*\/snap\/db$/.test(path)));

export async function tokenOf(run: Schedule, standby: SimSite): Promise<string> {
  const isCurrent = () => standby.token !== '' && follows(standby, standby.from!, run.lastRevision);
  await run.until(`${standby.name} prints its token`, isCurrent);
  return standby.token;
}

/**
 * The two settings arrive in either order, and one is rolled back and applied again.
 * @returns the token
 */
export async function move(run: Schedule, from: SimSite, to: SimSite): Promise<string> {
  const { random } = run;
  const token = await tokenOf(run, to);
  const steps = [() => from.stepDownFor(token), () => (to.promote = 'planned')];
  for (const step of random.shuffled(steps)) {
    step();
    await run.wait(random.pick([0, 1_500, 5_000]));
  }
  to.promote = 'none';
  await run.wait(random.pick([0, 500]));
  to.promote = 'planned';
  await run.untilServing(to);
  return token;
}

/** Requests a forced promotion, and follows the advice of its refusal. */
export async function nameSuccessor(run: Schedule, site: SimSite): Promise<void> {
  const { promotions } = run.ledger;
  const before = promotions.length;
  const advice = () => [site.refusal, ...site.pods.map(({ progress }) => progress?.problem)].join();
  const named = () => /discardSuccessor: (\S+)/.exec(advice())?.[1];
  site.refusal = '';
  site.promote = 'forced';
  await run.until(`${site.name} refuses`, () => named() !== undefined);
  const reference = named()!;
  await run.wait(20_000);
  if (promotions.length > before) throw new Error(`${site.name} was promoted:\n${run.story}`);
  site.discardSuccessor = reference;
}

/** Takes a snapshot of a site that serves. */
export async function snapshotOf(run: Schedule, site: SimSite) {
  const taken = downloadSnapshot({ ...site, scheduler: run.scheduler });
  let isTaken = false;
  void taken.then(() => (isTaken = true));
  await run.until(`a snapshot of ${site.name}`, () => isTaken);
  return taken;
}

/** Restores a snapshot, by default a current one. The installation stays. */
export async function restore(run: Schedule, site: SimSite, snapshot?: Uint8Array[]) {
  run.ledger.isLossless = false;
  run.lost.add(site);
  for (const pod of site.pods) pod.host.disk.forgetCrash();
  site.cluster.network.mendAll();
  if (snapshot === undefined) site.start();
  let isRestored = false;
  const eraBegan = (revision: number) => {
    // These members have not passed the start check.
    for (const { host } of site.pods) host.beforeServing = () => new Promise(() => {});
    site.kill();
    if (run.sites.includes(site)) run.lastRevision = revision;
    isRestored = true;
  };
  const parts = { ...site, scheduler: run.scheduler, observer: UNOBSERVED, say() {}, eraBegan };
  void restoreCluster(parts, site.cluster.hosts, 1e9, snapshot);
  await run.until(`${site.name} is restored`, () => isRestored);
  for (const pod of site.pods) {
    pod.host.kill('process');
    pod.generation = site.generation;
  }
  site.start();
  run.lost.delete(site);
}

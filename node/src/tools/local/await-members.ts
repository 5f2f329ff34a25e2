// Waits at a start until the members serve, and reports each one that does.
import type { Notices } from './notices.ts';
import type { MemberView } from './observer.ts';
import type { Paths } from './paths.ts';
import { writeState, type ClusterState } from './state.ts';

const POLL_MS = 200;
/** After this long, a quorum is enough to report the cluster as ready. */
const STARTUP_WAIT_MS = 20_000;

export interface StartingCluster {
  readonly paths: Paths;
  readonly notices: Notices;
  readonly state: ClusterState;
  readonly runsMembers: boolean;
  readonly isStopping: boolean;
  poll(withRates: boolean): Promise<MemberView[]>;
  pause(milliseconds: number): Promise<void>;
}

/**
 * Does not wait for joining or leaving members.
 * @returns false if the members are stopped first
 */
export async function awaitMembers(cluster: StartingCluster): Promise<boolean> {
  const { paths, notices, state } = cluster;
  const awaited = state.members.filter((member) => member.phase === 'member');
  const begun = Date.now();
  const announced = new Set<string>();
  let isStillOnTime = true;
  while (cluster.runsMembers && !cluster.isStopping) {
    const views = await cluster.poll(false);
    const serving = views.filter((view) => ['leader', 'follower', 'learner'].includes(view.role));
    for (const view of serving) {
      if (announced.has(view.name)) continue;
      announced.add(view.name);
      notices.done(`${view.name} is up (${view.role})`);
    }
    const missing = awaited.filter(({ name }) => !serving.some((view) => view.name === name));
    const isAll = missing.length === 0;
    const isLate = Date.now() - begun > STARTUP_WAIT_MS;
    if (isStillOnTime && !isAll && isLate) {
      isStillOnTime = false;
      const names = missing.map(({ name }) => name).join(', ');
      notices.warn(`not up after ${STARTUP_WAIT_MS / 1000} s: ${names}; see .binnacle/logs`);
    }
    // Use a leader as proof of quorum, because only the cluster knows its size.
    const hasQuorum = serving.some((view) => view.role === 'leader');
    if (isAll && !state.founded) {
      state.founded = true;
      writeState(paths, state);
    }
    if (isAll || (hasQuorum && isLate)) return true;
    await cluster.pause(POLL_MS);
  }
  return false;
}

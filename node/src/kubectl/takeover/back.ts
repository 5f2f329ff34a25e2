// The way back to etcd: the same change of labels, and then `helm rollback`. Bitnami's StatefulSet
// replaces the pods one at a time. Its image deletes a member's data if etcd cannot start on it, so
// the checks come first.
import { isReady, type ConfigMap } from '../../kubernetes/index.ts';
import { Problem } from '../../terminal/problem.ts';
import { confirmed } from '../screen.ts';
import { assertNoObstacles, helmLine, waitUntil, type Takeover } from './context.ts';
import { TLS_ROLES, accessOf, readSecret, tlsSecret, tokenSecret } from './credentials.ts';
import { hasContainer, type MemberPod, type MemberSet } from './etcd-pod.ts';
import { podNames, readPods } from './installation.ts';
import { Members, healthObstacles } from './members.ts';
import { missingPermissions } from './obstacles.ts';
import { readRecord, recordName, writeRecord, type TakeoverRecord } from './record.ts';
import { binnacleSelector, relabel } from './relabel.ts';
import { tlsModeIn } from './upgrade.ts';

export async function returnToEtcd(takeover: Takeover): Promise<void> {
  const { name, kubectl, screen } = takeover;
  const record = await readRecord(takeover);
  if (record === undefined)
    throw new Problem(
      `${name} was not taken over by this command: there is no ConfigMap ${recordName(name)}. See "Migrate back" in docs/tasks/migrate-from-bitnami.md.`,
    );
  if (record.direction === 'forward' && !(await begin(takeover, record))) return;
  if (takeover.isPlanOnly) return screen.line(`The return of ${name} has already started.`);

  const { members, etcdSelector, release } = record;
  await relabel(takeover, { members, from: binnacleSelector(name), to: etcdSelector });
  if ((await kubectl.get('statefulset', name)) === undefined) {
    // Binnacle's reconciler would take the new StatefulSet for its own, and hold its rollout.
    await kubectl.run(['delete', 'rolebindings', name, `${name}-reconcile`, '--ignore-not-found']);
    screen.line('\nNow run this in another terminal, and leave this command running:\n');
    screen.line(`  ${helmLine(takeover, ['rollback', release.name, `${release.revision}`])}\n`);
  }
  await waitUntil(screen, () => rollbackProgress(takeover, members));
  const copies = [tokenSecret(name), ...TLS_ROLES.map((role) => tlsSecret(name, role))];
  await kubectl.run(['delete', 'secrets', ...copies, '--ignore-not-found']);
  await kubectl.run(['delete', 'configmap', recordName(name)]);
  screen.line(`\nAll ${members} members of ${name} run etcd again.`);
}

const servesWithBinnacle = (pod: MemberPod | undefined): boolean =>
  pod !== undefined && isReady(pod) && hasContainer(pod.spec, 'binnacle');

/** Resolves with false if the user only wants the plan, or declines it. */
async function begin(takeover: Takeover, record: TakeoverRecord): Promise<boolean> {
  const { name, kubectl, screen } = takeover;
  const { release, etcdVersion } = record;
  const heading = `Cannot return ${name} to etcd. Nothing was changed.`;
  assertNoObstacles(heading, [
    ...(await configurationObstacles(takeover, record)),
    ...(await missingPermissions(kubectl)),
  ]);
  const access = await accessOf(name, record.tlsMode, (one) => readSecret(kubectl, one));
  const members = new Members(takeover, access);
  // A pod that cannot start with Binnacle is a reason to return, so only the others are checked.
  const pods = await readPods(kubectl, name, record.members);
  const names = podNames(name, record.members);
  const ready = names.filter((_, ordinal) => pods[ordinal] && isReady(pods[ordinal]));
  const states = await members.states(ready);
  const [first] = ready;
  if (first === undefined) throw new Problem(`${heading} No member is ready.`);
  assertNoObstacles(heading, [
    ...healthObstacles(states, names),
    // Pods that still have Bitnami's template are not replaced.
    ...(pods.some(servesWithBinnacle) ? rolloutObstacles(names, ready) : []),
    ...versionObstacles(await members.clusterVersion(first), etcdVersion),
  ]);

  screen.line(`The plan for returning ${name} to etcd ${etcdVersion}:`);
  screen.line('  1. Save a snapshot.');
  screen.line(`  2. Delete StatefulSet ${name}, but not its pods, and give them etcd's labels.`);
  screen.line(`  3. Wait for you to roll ${release.name} back to revision ${release.revision}.`);
  if (record.hasDisasterRecovery)
    screen.line(
      "Warning: Bitnami's disaster recovery is enabled. A pod that cannot log in to a majority at its start replaces its data with the last snapshot, so the root password must be the original one.",
    );
  if (takeover.isPlanOnly || !(await confirmed(screen, takeover.isConfirmed, name))) return false;
  await members.saveSnapshot(first);
  await writeRecord(takeover, { ...record, direction: 'back' });
  return true;
}

async function configurationObstacles(
  { name, kubectl }: Takeover,
  { members, tlsMode }: TakeoverRecord,
): Promise<string[]> {
  const set = await kubectl.get<MemberSet>('statefulset', name);
  const mode = tlsModeIn(await kubectl.get<ConfigMap>('configmap', `${name}-tls`));
  const obstacles: string[] = [];
  if (set !== undefined && set.spec.replicas !== members)
    obstacles.push(`etcd had ${members} members. Set members to ${members} first`);
  const pods = await readPods(kubectl, name, members);
  if (pods.some(servesWithBinnacle) && mode !== tlsMode)
    obstacles.push(`etcd had the TLS mode ${tlsMode}. Set tls.mode to ${tlsMode} first`);
  return obstacles;
}

/**
 * Bitnami's StatefulSet replaces pods from the highest ordinal down, whatever the state of the pods
 * below. With one of those down, it would stop a second member.
 */
export function rolloutObstacles(names: readonly string[], ready: readonly string[]): string[] {
  const highest = names.findLastIndex((name) => ready.includes(name));
  return names
    .filter((name, ordinal) => ordinal < highest && !ready.includes(name))
    .map((name) => `${name} is not ready, and the rollback would stop another member. Repair it`);
}

/** etcd does not start on data with a newer cluster version than its own. */
export function versionObstacles(cluster: string | undefined, etcd: string): string[] {
  if (cluster !== undefined && cluster.localeCompare(etcd, 'en', { numeric: true }) <= 0) return [];
  return [
    `The cluster version is ${cluster ?? 'unknown'}, and etcd ${etcd} would delete such data. Downgrade it first ("Migrate back" in docs/tasks/migrate-from-bitnami.md)`,
  ];
}

async function rollbackProgress({ name, kubectl }: Takeover, members: number) {
  if ((await kubectl.get('statefulset', name)) === undefined)
    return 'Helm has not created the StatefulSet yet';
  const pods = await readPods(kubectl, name, members);
  const done = pods.filter((pod) => pod && isReady(pod) && hasContainer(pod.spec, 'etcd')).length;
  return done === members ? undefined : `${done} of ${members} pods run etcd and are ready`;
}

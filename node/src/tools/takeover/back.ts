// The way back to etcd: the same change of labels, and then Helm. Bitnami's StatefulSet replaces the
// pods one at a time. Its image deletes a member's data if etcd cannot start on it, so the checks
// come first.
import { isReady, trialPodName, type ConfigMap } from '../../operations/kubernetes/index.ts';
import { Problem } from '../terminal/problem.ts';
import { confirmed } from '../kubectl/index.ts';
import { assertNoObstacles, waitUntil, type Takeover } from './context.ts';
import { tokenSecret } from './credentials.ts';
import { EtcdPod, hasContainer, type MemberPod, type MemberSet } from './etcd-pod.ts';
import { podNames, readPods } from './installation.ts';
import { Members, healthObstacles } from './members.ts';
import { missingPermissions } from './obstacles.ts';
import {
  deleteClusterState,
  readRecord,
  recordName,
  writeRecord,
  type TakeoverRecord,
} from './record.ts';
import { relabel } from './relabel.ts';
import { restoreRevision } from './release.ts';
import { wayBack, type WayBack } from './rollback.ts';
import { binnacleSelector } from './selectors.ts';
import { tlsModeIn } from './upgrade.ts';

export async function returnToEtcd(given: Takeover): Promise<void> {
  const { name, kubectl, screen } = given;
  const record = await readRecord(given);
  if (record === undefined)
    throw new Problem(
      `${name} was not taken over by this command: there is no ConfigMap ${recordName(name)}. See docs/tasks/migrate-from-etcd.md.`,
    );
  const takeover = { ...given, clientSecret: given.clientSecret || record.clientSecret };
  const way = await wayBack(takeover, record);
  if (typeof way === 'string') return assertNoObstacles(headingOf(name), [way]);
  if (record.direction === 'forward' && !(await begin(takeover, record, way))) return;
  if (takeover.isPlanOnly) return screen.line(`The return of ${name} has already started.`);

  const { members, etcdSelector, release } = record;
  await relabel(takeover, { members, from: binnacleSelector(name), to: etcdSelector });
  if ((await kubectl.get('statefulset', name)) === undefined) {
    // Binnacle's reconciler would take the new StatefulSet for its own, and hold its rollout.
    await kubectl.run(['delete', 'rolebindings', name, `${name}-reconcile`, '--ignore-not-found']);
    if (release !== undefined) await restoreRevision(kubectl, release, recordName(name));
    screen.line('\nNow do this in another terminal, and leave this command running:\n');
    for (const line of [...(await way.prepare()), '']) screen.line(line);
  }
  await waitUntil(screen, () => rollbackProgress(takeover, record));
  const own = [
    `secret/${tokenSecret(name)}`,
    `secret/${recordName(name)}`,
    `pod/${trialPodName(name)}`,
  ];
  await deleteClusterState(takeover);
  await kubectl.run(['delete', ...own, `configmap/${recordName(name)}`, '--ignore-not-found']);
  screen.line(`\nAll members of ${name} run etcd again.`);
}

const headingOf = (name: string): string => `Cannot return ${name} to etcd. Nothing was changed.`;

const servesWithBinnacle = (pod: MemberPod | undefined): boolean =>
  pod !== undefined && isReady(pod) && hasContainer(pod.spec, 'binnacle');

/** Resolves with false if the user only wants the plan, or declines it. */
async function begin(takeover: Takeover, record: TakeoverRecord, way: WayBack): Promise<boolean> {
  const { name, kubectl, screen } = takeover;
  const { etcdVersion, needsOutage } = record;
  const heading = headingOf(name);
  assertNoObstacles(heading, [
    ...(await configurationObstacles(takeover, record)),
    ...(await missingPermissions(kubectl)),
  ]);
  const members = new Members(takeover);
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
    ...(pods.some(servesWithBinnacle) && !needsOutage ? rolloutObstacles(names, ready) : []),
    ...versionObstacles(await members.clusterVersion(first), etcdVersion),
  ]);

  screen.line(`The plan for returning ${name} to etcd ${etcdVersion}:`);
  screen.line('  1. Save a snapshot.');
  screen.line(`  2. Delete StatefulSet ${name}, but not its pods, and give them etcd's labels.`);
  screen.line(`  3. Wait for you to ${way.step}.`);
  if (needsOutage) screen.line('  4. Replace all members at once. THIS IS AN OUTAGE.');
  if (takeover.isPlanOnly || !(await confirmed(screen, takeover.isConfirmed, name))) return false;
  await members.saveSnapshot(first);
  await writeRecord(takeover, { ...record, direction: 'back' });
  return true;
}

async function configurationObstacles(
  { name, kubectl }: Takeover,
  { members, tlsMode, hasPeerTls = tlsMode !== 'plain' }: TakeoverRecord,
): Promise<string[]> {
  const set = await kubectl.get<MemberSet>('statefulset', name);
  const mode = tlsModeIn(await kubectl.get<ConfigMap>('configmap', `${name}-tls`));
  const obstacles: string[] = [];
  if (set !== undefined && set.spec.replicas !== members)
    obstacles.push(`etcd had ${members} members. Set members to ${members} first`);
  const pods = await readPods(kubectl, name, members);
  // etcd connects to the peer URLs in the data, whose scheme follows the TLS mode.
  const wanted = hasPeerTls ? tlsMode.replace('plain', 'server') : 'plain';
  if (pods.some(servesWithBinnacle) && mode !== wanted)
    obstacles.push(
      `etcd's members connect ${hasPeerTls ? 'with' : 'without'} TLS. Set tls.mode to ${wanted} first`,
    );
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
    `The cluster version is ${cluster ?? 'unknown'}, and etcd ${etcd} would delete such data. Downgrade it first ("Return to etcd" in docs/tasks/migrate-from-bitnami.md)`,
  ];
}

async function rollbackProgress(
  { name, kubectl }: Takeover,
  { members, needsOutage }: TakeoverRecord,
) {
  const set = await kubectl.get<MemberSet>('statefulset', name);
  if (set === undefined) return 'Helm has not created the StatefulSet yet';
  const template = new EtcdPod(set.spec.template.spec);
  if (template.isOn('ETCD_DISASTER_RECOVERY') && needsOutage)
    return 'disaster recovery is on, and would restore an old snapshot over the data. Turn it off';
  const pods = await readPods(kubectl, name, members);
  const running = pods.filter((pod) => pod !== undefined && hasContainer(pod.spec, 'binnacle'));
  // A member of etcd cannot connect to these, so the StatefulSet would wait for it forever.
  if (needsOutage && running.length > 0 && hasContainer(template.spec, 'etcd'))
    await kubectl.run([
      'delete',
      'pods',
      ...running.map((pod) => `${pod?.metadata.name}`),
      '--wait=false',
    ]);
  const done = pods.filter((pod) => pod && isReady(pod) && hasContainer(pod.spec, 'etcd')).length;
  return done === members ? undefined : `${done} of ${members} pods run etcd and are ready`;
}

// The takeover itself. Each step looks at the cluster first, so a second run continues the first.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { REPLACE_FIRST, conditionLine, isReady, type ConfigMap } from '../../kubernetes/index.ts';
import { Problem } from '../../terminal/problem.ts';
import { gatherReconcilerState } from '../reconciler-state.ts';
import { confirmed } from '../screen.ts';
import { helmLine, takeoverLine, waitUntil, type Takeover } from './context.ts';
import { accessOf, readSecret, writeSecrets } from './credentials.ts';
import { hasContainer, type MemberPod, type MemberSet } from './etcd-pod.ts';
import { podNames, readPods } from './installation.ts';
import { Members, healthObstacles } from './members.ts';
import { planTakeover } from './plan.ts';
import { readRecord, writeRecord, type TakeoverRecord } from './record.ts';
import { binnacleSelector, relabel } from './relabel.ts';
import { upgradeProblem } from './upgrade.ts';

export async function takeOver(takeover: Takeover): Promise<void> {
  const { name, kubectl, screen } = takeover;
  const current = await kubectl.get<MemberSet>('statefulset', name);
  // While etcd's StatefulSet exists, a record is from a run that changed nothing or was rolled back.
  const isUntouched = current !== undefined && hasContainer(current.spec.template.spec, 'etcd');
  const resumed = isUntouched ? undefined : await readRecord(takeover);
  if (resumed?.direction === 'back')
    throw new Problem(
      `${name} is returning to etcd. Finish that first: ${takeoverLine(takeover, '--back')}`,
    );
  if (resumed !== undefined) screen.line(`The takeover of ${name} has already started.`);
  if (resumed !== undefined && takeover.isPlanOnly) return;
  const record = resumed ?? (await begin(takeover));
  if (record === undefined) return;

  const { members, etcdSelector } = record;
  await relabel(takeover, { members, from: etcdSelector, to: binnacleSelector(name) });
  if ((await kubectl.get('statefulset', name)) === undefined) {
    screen.line('\nNow run this in another terminal, and leave this command running:\n');
    await printUpgrade(takeover, record);
  }
  await waitUntil(screen, async () => {
    const set = await kubectl.get<MemberSet>('statefulset', name);
    const policy = await kubectl.get<ConfigMap>('configmap', `${name}-tls`);
    return upgradeProblem(record, set, policy);
  });
  const access = await accessOf(name, record.tlsMode, (one) => readSecret(kubectl, one));
  await waitUntil(screen, () => replaceMembers(takeover, record, new Members(takeover, access)));
  screen.line(`\nAll ${members} members of ${name} run Binnacle. To return to etcd:\n`);
  screen.line(`  ${takeoverLine(takeover, '--back')}`);
  screen.line('\nWhen you no longer need to return, finalize the migration:\n');
  screen.line(`  ${kubectl.command} exec ${name}-0 -- binnacle migrate finalize`);
}

/** Resolves with undefined if the user only wants the plan, or declines it. */
async function begin(takeover: Takeover): Promise<TakeoverRecord | undefined> {
  const { name, kubectl, screen } = takeover;
  const { record, credentials, members, lines } = await planTakeover(takeover);
  for (const line of lines) screen.line(line);
  if (takeover.isPlanOnly) {
    screen.line('\nTo try your upgrade, add --dry-run=server to this command:\n');
    await printUpgrade(takeover, record);
    return undefined;
  }
  if (!(await confirmed(screen, takeover.isConfirmed, name))) return undefined;
  await members.saveSnapshot(`${name}-0`);
  await writeSecrets(kubectl, credentials.secrets);
  await writeRecord(takeover, record);
  return record;
}

async function printUpgrade(takeover: Takeover, { release, values }: TakeoverRecord) {
  const { name, directory, screen } = takeover;
  const path = join(directory, `${name}-values.yaml`);
  await mkdir(directory, { recursive: true });
  // The user may have edited the file of an earlier run.
  await writeFile(path, values, { flag: 'wx' }).catch(() => screen.line(`  (${path} was kept.)`));
  const { alias } = release;
  const own = alias === '' ? [] : ['--values', 'YOUR_VALUES'];
  const registry = `${alias === '' ? '' : `${alias}.`}image.registry=REGISTRY`;
  const words = ['upgrade', release.name, 'CHART', ...own, '--values', path, '--set', registry];
  screen.line(`  ${helmLine(takeover, words)}\n`);
  const chart =
    alias === '' ? "Binnacle's chart" : `the parent chart, with Binnacle's chart as ${alias}`;
  screen.line(`CHART is ${chart}. REGISTRY has Binnacle's image.\n`);
}

const runsBinnacle = (pod: MemberPod | undefined): boolean =>
  pod !== undefined && hasContainer(pod.spec, 'binnacle');

/**
 * Takes at most one step, and resolves with what to wait for. The reconciler replaces the pods, but
 * cannot query etcd. This releases the first one, and moves leadership away from etcd whenever etcd
 * has it.
 */
async function replaceMembers(
  { name, kubectl, screen }: Takeover,
  record: TakeoverRecord,
  members: Members,
): Promise<string | undefined> {
  const names = podNames(name, record.members);
  const pods = await readPods(kubectl, name, record.members);
  const replaced = pods.filter(runsBinnacle).length;
  const progress = `${replaced} of ${pods.length} pods are replaced`;
  const isUp = (pod: MemberPod | undefined): boolean =>
    pod !== undefined && pod.metadata.deletionTimestamp === undefined && isReady(pod);
  const down = names.filter((_, ordinal) => !isUp(pods[ordinal]));
  const states = await members.states(names.filter((one) => !down.includes(one)));
  const upgraded = states.filter(({ pod }) => runsBinnacle(pods[names.indexOf(pod)]));
  const leader = states.find(({ isLeader }) => isLeader);
  const [successor] = upgraded;

  if (leader !== undefined && successor !== undefined && !upgraded.includes(leader)) {
    await members.moveLeader(leader, successor);
    screen.line(`Made ${successor.pod} the leader.`);
    return progress;
  }
  const [obstacle] =
    down.length > 0
      ? [`${progress}, and ${down.join(', ')} is not ready`]
      : healthObstacles(states, names);
  const mayBegin = obstacle === undefined && replaced === 0 && leader !== undefined;
  const first = mayBegin ? states.findLast(({ isLeader }) => !isLeader)?.pod : undefined;
  for (const { metadata } of pods.filter((pod) => pod !== undefined)) {
    const isFirst = metadata.name === first;
    if (isFirst === (metadata.annotations?.[REPLACE_FIRST] !== undefined)) continue;
    const annotations = { [REPLACE_FIRST]: isFirst ? 'true' : null };
    const patch = JSON.stringify({ metadata: { annotations } });
    await kubectl.try(['patch', 'pod', `${metadata.name}`, '--type=merge', '--patch', patch]);
    if (isFirst) screen.line(`Replacing the follower ${first}.`);
  }
  if (obstacle !== undefined || replaced === pods.length) return obstacle;
  const { status } = (await gatherReconcilerState(kubectl, name)) ?? {};
  const rollout = status?.conditions.find(({ type }) => type === 'Rollout');
  return rollout === undefined ? progress : conditionLine(rollout);
}

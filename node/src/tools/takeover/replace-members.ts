// Guides the reconciler, which replaces the pods, but cannot query etcd.
import { REPLACE_FIRST, conditionLine, isReady } from '../../operations/kubernetes/index.ts';
import { gatherReconcilerState } from '../kubectl/index.ts';
import type { Takeover } from './context.ts';
import { hasContainer, type MemberPod } from './etcd-pod.ts';
import { podNames, readPods } from './installation.ts';
import { Members, healthObstacles } from './members.ts';
import type { TakeoverRecord } from './record.ts';

type Pods = readonly (MemberPod | undefined)[];

const runsBinnacle = (pod: MemberPod | undefined): boolean =>
  pod !== undefined && hasContainer(pod.spec, 'binnacle');

const isUp = (pod: MemberPod | undefined): boolean =>
  pod !== undefined && pod.metadata.deletionTimestamp === undefined && isReady(pod);

/** Takes at most one step, and resolves with what to wait for. */
export async function replaceMembers(
  takeover: Takeover,
  record: TakeoverRecord,
): Promise<string | undefined> {
  const { name, kubectl, screen } = takeover;
  const members = new Members(takeover);
  const names = podNames(name, record.members);
  const pods = await readPods(kubectl, name, record.members);
  const replaced = pods.filter(runsBinnacle).length;
  if (record.needsOutage && replaced < pods.length) {
    await release(takeover, pods, (pod) => (runsBinnacle(pod) ? undefined : 'outage'));
    return rolloutLine(takeover);
  }
  const down = names.filter((_, ordinal) => !isUp(pods[ordinal]));
  const states = await members.states(names.filter((one) => !down.includes(one)));
  const upgraded = states.filter(({ pod }) => runsBinnacle(pods[names.indexOf(pod)]));
  const leader = states.find(({ isLeader }) => isLeader);
  const [successor] = upgraded;
  if (leader !== undefined && successor !== undefined && !upgraded.includes(leader)) {
    await members.moveLeader(leader, successor);
    screen.line(`Made ${successor.pod} the leader.`);
    return rolloutLine(takeover);
  }
  const [obstacle] =
    down.length > 0
      ? [`${replaced} of ${pods.length} pods are replaced, and ${down.join(', ')} is not ready`]
      : healthObstacles(states, names);
  const mayBegin = obstacle === undefined && replaced === 0 && leader !== undefined;
  const first = mayBegin ? states.findLast(({ isLeader }) => !isLeader)?.pod : undefined;
  await release(takeover, pods, ({ metadata }) =>
    metadata.name === first ? 'follower' : undefined,
  );
  return obstacle ?? (replaced === pods.length ? undefined : rolloutLine(takeover));
}

/** Sets or removes the annotation with which the reconciler may stop a pod of etcd. */
async function release(
  { kubectl, screen }: Takeover,
  pods: Pods,
  markOf: (pod: MemberPod) => string | undefined,
) {
  for (const pod of pods.filter((one) => one !== undefined)) {
    const { name = '', annotations = {} } = pod.metadata;
    const mark = markOf(pod);
    if (mark === annotations[REPLACE_FIRST]) continue;
    const patch = {
      metadata: { uid: pod.metadata.uid, annotations: { [REPLACE_FIRST]: mark ?? null } },
    };
    await kubectl.run(['patch', 'pod', name, '--type=merge', '--patch', JSON.stringify(patch)]);
    if (mark !== undefined)
      screen.line(`Replacing ${mark === 'outage' ? '' : 'the follower '}${name}.`);
  }
}

async function rolloutLine({ name, kubectl }: Takeover): Promise<string> {
  const { status } = (await gatherReconcilerState(kubectl, name)) ?? {};
  const rollout = status?.conditions.find(({ type }) => type === 'Rollout');
  return rollout === undefined ? 'the reconciler has not started yet' : conditionLine(rollout);
}

// Whether a cluster on Kubernetes is a standby, and how `status` shows that.
import {
  agreedToken,
  standbySummary,
  type StandbyProgress,
} from '../../foundation/wire/standby-progress.ts';
import {
  isDrill,
  promotionSummary,
  type StandbyState,
} from '../../operations/standby-state/index.ts';
import { parseRecord, type ConfigMap } from '../../operations/kubernetes/index.ts';
import type { Kubectl } from './kubectl.ts';
import type { Line, MemberRow, StatusModel } from './status-model.ts';

/** Undefined if the cluster has never used the `standby` settings, or its state is unreadable. */
export async function readRole(
  kubectl: Kubectl,
  cluster: string,
): Promise<StandbyState | undefined> {
  const { stdout } = await kubectl.try(['get', 'configmap', `${cluster}-cluster`, '-o', 'json']);
  try {
    return parseRecord(JSON.parse(stdout) as ConfigMap, '').standby;
  } catch {
    return undefined; // the members report an invalid ConfigMap
  }
}

const needsAttention = (one: StandbyProgress): boolean =>
  one.source === '' || one.problem !== '' || one.isSourceSilent || one.isDestinationSilent;

interface Roles extends Pick<StatusModel, 'role' | 'steppedDown'> {
  readonly members: readonly Pick<MemberRow, 'name' | 'standby'>[];
}

/** Empty for a primary that has never been promoted. */
export function roleLines({ role, steppedDown, members }: Roles): Line[] {
  if (role?.role === 'standby') return standbyLines(members);
  const lines: Line[] = [];
  if (steppedDown !== undefined) lines.push([`role        ${steppedDown}`, 'yellow']);
  else if (isDrill(role)) lines.push(['role        detached for a drill', 'yellow']);
  else if (role?.promotion !== undefined) lines.push(['role        primary']);
  if (role?.promotion !== undefined)
    lines.push([`promoted    ${promotionSummary(role.promotion)}`]);
  return lines;
}

/** The member that lags most stands for the healthy ones. */
function standbyLines(members: Roles['members']): Line[] {
  const all = members.flatMap(({ name, standby }) => (standby ? [{ name, ...standby }] : []));
  if (all.length === 0) return [['role        standby: no member reported its lag', 'red']];
  const token = tokenOf(members);
  const [slowest] = all.filter((one) => !needsAttention(one)).sort((a, b) => b.lagMs - a.lagMs);
  return [
    [`role        standby${slowest ? `: ${standbySummary(slowest)}` : ''}`],
    ...all
      .filter(needsAttention)
      .map((one): Line => [`            ${one.name}: ${standbySummary(one)}`, 'red']),
    ...(token === '' ? [] : [[`            stepDownFor: ${token}`] satisfies Line]),
  ];
}

/** The value for the primary's standby.stepDownFor; '' unless the standby can take over. */
export const tokenOf = (members: Roles['members']): string =>
  agreedToken(
    members.map(({ standby }) => standby?.token),
    members.length,
  );

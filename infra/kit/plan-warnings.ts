// Warnings that a diff would not show: another cluster in the namespace, or a change that
// Kubernetes cannot apply.
import type { ClusterConfig } from '../../node/src/cluster-config/index.ts';
import { volumesProblem } from '../../node/src/cluster-config/store.ts';
import { Problem } from '../../node/src/terminal/problem.ts';
import type { Kubectl } from '../../node/src/kubectl/kubectl.ts';
import type { PrintedSet } from '../../node/src/kubectl/objects.ts';

const MEMBERS = 'app.kubernetes.io/name=binnacle,app.kubernetes.io/component=member';

/** @throws Problem if the change would add or remove the members' persistent volumes */
export async function planWarnings(
  { name, storage }: ClusterConfig,
  kubectl: Kubectl,
): Promise<string[]> {
  const sets = await kubectl.list<PrintedSet>('statefulset', MEMBERS);
  const members = sets.find(({ metadata }) => metadata.name === name);
  if (members === undefined) {
    if (sets.length === 0) return [];
    const names = sets.map(({ metadata }) => metadata.name).join(', ');
    return [
      `namespace ${kubectl.namespace} already contains ${names}; ${name} would be a separate, empty cluster. To update the existing one, use its name`,
    ];
  }
  const haveVolumes = (members.spec.volumeClaimTemplates ?? []).length > 0;
  const problem = volumesProblem(haveVolumes, storage.ephemeral);
  if (problem !== undefined) throw new Problem(problem);
  const found = members.spec.volumeClaimTemplates?.[0]?.spec?.storageClassName ?? '';
  if (storage.generation > 1 || storage.class === '' || storage.class === found) return [];
  return [
    `storage.class: ${storage.class} is ignored, because the volumes use ${found === '' ? 'the default class' : `class ${found}`}; raise storage.generation to replace them`,
  ];
}

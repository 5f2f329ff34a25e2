// Pulumi shows nothing of a Job that succeeds. This prints what the reconcile Job has left for
// later, or for people to do.
import * as pulumi from '@pulumi/pulumi';
import { gatherReconcilerState } from '../../../node/src/kubectl/reconciler-state.ts';
import { conditionLine, noticeLines } from '../../../node/src/kubernetes/index.ts';
import { withKubectl } from './connection.ts';

/**
 * Never rejects. Without kubectl, it prints nothing.
 * @param child a resource of the cluster, whose provider it follows
 */
export async function reportNotices(
  namespace: string,
  name: string,
  cluster: pulumi.Resource,
  child: pulumi.Resource,
): Promise<void> {
  if (pulumi.runtime.getEngine() === undefined || pulumi.runtime.isDryRun()) return;
  const state = await withKubectl(child, namespace, (kubectl) =>
    gatherReconcilerState(kubectl, name),
  ).catch(() => undefined);
  for (const one of state?.status?.conditions ?? []) {
    if (one.reason === 'Degraded') await pulumi.log.warn(conditionLine(one), cluster);
    if (one.reason === 'Deferred' && one.type === 'Certificates')
      await pulumi.log.info(conditionLine(one), cluster);
    for (const line of noticeLines(one)) await pulumi.log.warn(line, cluster);
  }
}

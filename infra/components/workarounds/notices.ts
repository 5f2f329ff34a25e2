// Pulumi shows nothing of a Job that succeeds. This prints what the reconcile Job has left for
// later, or for people to do, and the result of a recovery.
import * as pulumi from '@pulumi/pulumi';
import { printable } from '../../../node/src/foundation/base/index.ts';
import type { Kubectl } from '../../../node/src/tools/kubectl/kubectl.ts';
import { readable } from '../../../node/src/tools/kubectl/pod-watch.ts';
import { gatherReconcilerState } from '../../../node/src/tools/kubectl/reconciler-state.ts';
import { conditionLine, noticeLines } from '../../../node/src/operations/kubernetes/index.ts';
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
  const found = await withKubectl(child, namespace, (kubectl) =>
    Promise.all([gatherReconcilerState(kubectl, name), recoveries(kubectl, name)]),
  ).catch(() => undefined);
  const [state, recovered = []] = found ?? [];
  for (const { message } of recovered) await pulumi.log.warn(printable(message), cluster);
  for (const one of state?.status?.conditions ?? []) {
    if (one.reason === 'Degraded') await pulumi.log.warn(conditionLine(one), cluster);
    if (one.reason === 'Deferred' && one.type === 'Certificates')
      await pulumi.log.info(conditionLine(one), cluster);
    for (const line of noticeLines(one)) await pulumi.log.warn(line, cluster);
  }
}

/** The Events of bootstrap.from, which Kubernetes keeps for about an hour. */
function recoveries(kubectl: Kubectl, name: string): Promise<{ message: string }[]> {
  const selector = `reason=Bootstrapped,involvedObject.name=${name}`;
  return readable(kubectl, ['events', `--field-selector=${selector}`]);
}

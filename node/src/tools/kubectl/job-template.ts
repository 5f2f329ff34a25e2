// The pod template for a Job of the plugin: that of a CronJob, with settings that are known to work.
import {
  isOutdated,
  previousRevisionOf,
  runsMember,
  withPreviousSettings,
  type ControllerRevision,
  type Pod,
  type StatefulSet,
} from '../../operations/kubernetes/index.ts';
import { messageOf } from '../../foundation/base/index.ts';
import { Problem } from '../terminal/problem.ts';
import type { Kubectl } from './kubectl.ts';
import { selectorOf } from './member-pod.ts';

/** For a missing CronJob, by the end of its name. */
const FIXES: Partial<Record<string, string>> = {
  backup: 'set backup.enabled=true and deploy',
  secondary: 'set backup.enabled=true and backup.secondary.destination, and deploy',
};

export interface PodTemplate {
  /** The CronJob that it comes from. Kubernetes deletes a Job with it, and so with the release. */
  readonly owner?: object;
  readonly metadata?: { readonly labels?: Record<string, string> };
  readonly spec: {
    readonly containers: readonly {
      readonly env?: readonly { readonly name: string }[];
      readonly volumeMounts?: readonly { readonly name: string }[];
    }[];
    readonly volumes?: readonly {
      readonly name: string;
      readonly persistentVolumeClaim?: object;
    }[];
  };
}

export interface CronJob {
  readonly metadata: { readonly name: string; readonly uid?: string };
  readonly spec: { readonly jobTemplate: { readonly spec: { readonly template: PodTemplate } } };
}

/**
 * @param suffix the end of the CronJob's name
 * @throws Problem if the CronJob does not exist
 */
export async function podTemplateOf(
  kubectl: Kubectl,
  cluster: string,
  suffix: string,
  print: (line: string) => void,
): Promise<PodTemplate> {
  const name = `${cluster}-${suffix}`;
  const cronJob = await kubectl.get<CronJob>('cronjob', name);
  if (cronJob === undefined) {
    const fix = FIXES[suffix] ?? 'deploy again';
    throw new Problem(`CronJob ${name} not found in namespace ${kubectl.namespace}: ${fix}.`);
  }
  const { template } = cronJob.spec.jobTemplate.spec;
  const owner = { apiVersion: 'batch/v1', kind: 'CronJob', name, uid: cronJob.metadata.uid };
  // A user who may run Jobs need not be allowed to read the StatefulSet.
  const set = await kubectl.get<StatefulSet>('statefulset', cluster).catch(() => undefined);
  const revision = set && (await revisionInUse(kubectl, set, print));
  if (!set || !revision) return { ...template, owner };
  print(
    'No member runs the newest pod template, so the Job uses the settings of the previous one.',
  );
  return { ...withPreviousSettings(template, set, revision), owner };
}

/** Undefined if a member runs the newest template, or there is no previous one. */
async function revisionInUse(
  kubectl: Kubectl,
  set: StatefulSet,
  print: (line: string) => void,
): Promise<ControllerRevision | undefined> {
  const previous = previousRevisionOf(set);
  if (previous === undefined) return undefined;
  try {
    const members = `${selectorOf(set.metadata.name ?? '')},app.kubernetes.io/component=member`;
    const pods = await kubectl.list<Pod>('pods', members);
    if (pods.some((pod) => !isOutdated(pod, set.status?.updateRevision) && runsMember(pod)))
      return undefined;
    return await kubectl.get<ControllerRevision>('controllerrevision', previous);
  } catch (error) {
    print(`Cannot read the previous pod template, so the Job uses the newest: ${messageOf(error)}`);
    return undefined;
  }
}

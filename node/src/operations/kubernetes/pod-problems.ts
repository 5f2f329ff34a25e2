// Explains why pods are not running and how to fix it. The reconciler, the plugin and doctor pass
// in the objects that they read.
import { bootstrapName } from './bootstrap-deployment.ts';
import type { Condition, ObjectMeta, ContainerStatus } from './types.ts';
import { isStranded } from './volume-placement.ts';

/** The fields of a Pod, StatefulSet or Job that problems are read from. */
export interface Workload {
  readonly kind?: string;
  readonly metadata: ObjectMeta;
  readonly spec?: {
    readonly replicas?: number;
    readonly nodeName?: string;
    readonly schedulerName?: string;
  };
  readonly status?: {
    readonly phase?: string;
    readonly conditions?: readonly Condition[];
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly replicas?: number;
    readonly active?: number;
  };
}

export interface WorkloadEvent {
  readonly involvedObject: { readonly uid?: string; readonly name?: string };
  readonly reason?: string;
  readonly message?: string;
  readonly firstTimestamp?: string | null;
  readonly count?: number;
  readonly lastTimestamp?: string | null;
}

export interface PodProblem {
  /** In kubectl's format: `pod/binnacle-0`, `job/binnacle-backup-1`. */
  readonly object: string;
  /**
   * Kubernetes' reason. It is stable while the problem lasts: ImagePullBackOff is reported as
   * ErrImagePull.
   */
  readonly reason: string;
  /** One line, without control characters. */
  readonly detail: string;
  readonly fix: string;
}

/**
 * Members start before the reconcile Job has issued their certificates, so a mount may fail for a
 * while.
 */
const MOUNT_GRACE_MS = 120_000;
/** A scheduler that is running responds to a new pod sooner. */
const SCHEDULER_GRACE_MS = 10_000;
/** A member exits once on purpose, for example during a restore. */
const CRASH_LOOP_RESTARTS = 2;

const IMAGE_REASONS = ['ErrImagePull', 'ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName'];
const CONFIG_REASONS = ['CreateContainerConfigError', 'CreateContainerError', 'RunContainerError'];

/**
 * @param workloads Pods, StatefulSets and Jobs, each with its `kind`
 * @param events the namespace's Events; unrelated ones are ignored
 * @param kubectl the command prefix for hints, such as `kubectl -n db`
 */
export function podProblems(
  workloads: readonly Workload[],
  events: readonly WorkloadEvent[],
  kubectl: string,
  nowMs: number,
): PodProblem[] {
  return workloads.flatMap((workload) => {
    const { kind = 'Pod', metadata } = workload;
    if (metadata.deletionTimestamp !== undefined) return [];
    const object = `${kind.toLowerCase()}/${metadata.name}`;
    const own = events
      .filter(({ involvedObject }) => involvedObject.uid === metadata.uid)
      .sort((a, b) => timeOf(a.lastTimestamp) - timeOf(b.lastTimestamp));
    const found =
      kind === 'Pod'
        ? (unschedulable(workload, kubectl) ??
          ignoredByScheduler(workload, nowMs) ??
          containerProblem(workload, kubectl) ??
          failedMount(workload, own, kubectl) ??
          failedBootstrap(workload, events, kubectl))
        : failedCreate(workload, own, kubectl);
    return found === undefined ? [] : [{ ...found, object, detail: oneLine(found.detail) }];
  });
}

/** For a pod of `object` that the API server rejects with `message`. */
export function rejectedPod(object: string, message: string, kubectl: string): PodProblem {
  const detail = oneLine(message);
  return { object, reason: 'FailedCreate', detail, fix: admissionFix(detail, kubectl) };
}

/** Two lines: the problem, then its fix. */
export function podProblemLines({ object, reason, detail, fix }: PodProblem): string[] {
  return [`${object}: ${reason}: ${detail}`, `  → ${fix}`];
}

type Found = Omit<PodProblem, 'object'> | undefined;

function unschedulable({ status }: Workload, kubectl: string): Found {
  const condition = status?.conditions?.find(
    (each) => each.type === 'PodScheduled' && each.reason === 'Unschedulable',
  );
  if (condition === undefined) return undefined;
  const detail = (condition.message ?? '').replace(/\s*(no new claims to|preemption:).*$/s, '');
  return { reason: 'Unschedulable', detail, fix: schedulingFix(detail, kubectl) };
}

/** Kubernetes reports nothing about a pod whose scheduler does not exist. */
function ignoredByScheduler({ metadata, spec, status }: Workload, nowMs: number): Found {
  const isSeen = spec?.nodeName !== undefined || (status?.conditions ?? []).length > 0;
  const ageMs = nowMs - Date.parse(metadata.creationTimestamp ?? '');
  if (isSeen || status?.phase !== 'Pending' || !(ageMs > SCHEDULER_GRACE_MS)) return undefined;
  const scheduler = spec?.schedulerName ?? 'default-scheduler';
  return {
    reason: 'NotScheduled',
    detail: `the scheduler ${scheduler} has not considered the pod`,
    fix:
      scheduler === 'default-scheduler'
        ? 'Check that kube-scheduler is running.'
        : 'Install or start that scheduler, or correct podSpec.schedulerName in the configuration.',
  };
}

/**
 * The scheduler lists a cause for every node; a tainted control plane is usually among them, so
 * taints come last.
 */
function schedulingFix(message: string, kubectl: string): string {
  if (/Insufficient|Too many pods/.test(message))
    return 'Lower the resource requests in the configuration (resources.requests for members), or add a node.';
  if (
    /unbound .*PersistentVolumeClaim|persistentvolumeclaim .* not found|free storage/.test(message)
  )
    return `Check \`${kubectl} describe pvc\`: the cluster needs a default StorageClass, or storage.class must name one that can provision the volume.`;
  if (/were unschedulable/.test(message))
    return `A node is cordoned. A pod with a local volume can only run on that volume's node: find it with \`${kubectl} get nodes\`, then \`${kubectl} uncordon NODE\`.`;
  if (isStranded(message))
    return `The pod's volume is not on an available node that \`placement\` allows. If you changed \`placement\`, raise storage.generation to move the members, or revert it. Otherwise, check \`${kubectl} get nodes\`.`;
  if (/volume node affinity|PersistentVolume's node affinity/.test(message))
    return `The pod's volume is on a node or in a zone that is unavailable. Bring that node back (\`${kubectl} get nodes\`).`;
  return 'Add a node that fits, or relax `placement` (nodeSelector, tolerations, affinity, whenUnsatisfiable) in the configuration.';
}

function containerProblem({ metadata, status }: Workload, kubectl: string): Found {
  if (status?.phase === 'Succeeded' || status?.phase === 'Failed') return undefined;
  const containers = [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
  ];
  for (const { name, image = '', state, lastState, restartCount = 0 } of containers) {
    const { reason = '', message = '' } = state?.waiting ?? {};
    if (IMAGE_REASONS.includes(reason))
      return { reason: 'ErrImagePull', detail: message || image, fix: imageFix(oneLine(image)) };
    if (CONFIG_REASONS.includes(reason))
      return {
        reason,
        detail: message,
        fix: `Create the Secret or ConfigMap named in the message, or correct the configuration. For details, run \`${kubectl} describe pod ${metadata.name}\`.`,
      };
    // Between two restarts the kubelet reports either state.
    const hasCrashed = (state?.terminated?.exitCode ?? 0) !== 0;
    if (reason !== 'CrashLoopBackOff' && !(hasCrashed && restartCount >= CRASH_LOOP_RESTARTS))
      continue;
    const exit = state?.terminated ?? lastState?.terminated;
    const isOutOfMemory = exit?.reason === 'OOMKilled';
    const how = isOutOfMemory ? 'ran out of memory' : `exited with status ${exit?.exitCode ?? '?'}`;
    return {
      reason: 'CrashLoopBackOff',
      detail: `container ${name} ${how} (restarts: ${restartCount})`,
      fix: isOutOfMemory
        ? 'Raise the memory limit in the configuration (resources.limits.memory for members).'
        : `Check the end of its log: \`${kubectl} logs ${metadata.name} -c ${name} --tail=20\`.`,
    };
  }
  return undefined;
}

function imageFix(image: string): string {
  return image.startsWith('localhost/')
    ? `The node does not have ${image}, and cannot pull from localhost. Set image.registry and image.tag to an image that you have pushed (\`npm run image -- --tag … --push\`); on kind, load it with \`kind load docker-image\`.`
    : `Check that ${image} exists and that the nodes can reach its registry. Correct image.registry, image.repository or image.tag; a private registry needs image.pullSecrets.`;
}

function failedMount(
  { metadata, status }: Workload,
  events: readonly WorkloadEvent[],
  kubectl: string,
): Found {
  const event = events.at(-1);
  if (status?.phase !== 'Pending' || event === undefined) return undefined;
  const { reason = '', message = '', firstTimestamp, lastTimestamp } = event;
  if (reason !== 'FailedMount' && reason !== 'FailedAttachVolume') return undefined;
  // These pods do not wait for any object that the kit creates later.
  const component = metadata.labels?.['app.kubernetes.io/component'];
  const isCheck = component === 'trial' || component === 'image-check';
  const isCertain = isCheck && /not found|non-existent/.test(message);
  if (!isCertain && timeOf(lastTimestamp) - timeOf(firstTimestamp) < MOUNT_GRACE_MS)
    return undefined;
  return {
    reason,
    detail: message,
    fix: `Create the Secret or ConfigMap named in the message. Certificates come from the reconciler (\`${kubectl} get deployments\`) or from your issuer. For a volume, check \`${kubectl} describe pvc\`.`,
  };
}

/**
 * A bootstrap pod keeps running while it retries, and reports each failure in an Event of the
 * StatefulSet.
 */
function failedBootstrap(
  { metadata: { labels = {}, creationTimestamp } }: Workload,
  events: readonly WorkloadEvent[],
  kubectl: string,
): Found {
  const component = labels['app.kubernetes.io/component'];
  const isSecondary = component === 'bootstrap-secondary';
  if (component !== 'bootstrap' && !isSecondary) return undefined;
  const cluster = labels['app.kubernetes.io/instance'] ?? '';
  const event = events
    .filter(
      ({ reason, involvedObject, message = '' }) =>
        reason === 'BootstrapFailed' &&
        involvedObject.name === cluster &&
        message.startsWith('failed to check backup.secondary') === isSecondary,
    )
    .sort((a, b) => timeOf(a.lastTimestamp) - timeOf(b.lastTimestamp))
    .at(-1);
  if (event === undefined || timeOf(event.lastTimestamp) <= timeOf(creationTimestamp))
    return undefined;
  return {
    reason: 'BootstrapFailed',
    detail: event.message ?? '',
    fix: `Fix the cause, or correct ${isSecondary ? 'backup.secondary.destination' : 'bootstrap.from or backup.destination'}. It is retried automatically; see \`${kubectl} logs deployment/${bootstrapName(cluster, isSecondary)}\`.`,
  };
}

/**
 * Events outlive their cause, so one only counts while a pod is missing and none has been created
 * since.
 */
function failedCreate(owner: Workload, events: readonly WorkloadEvent[], kubectl: string): Found {
  const event = events.findLast(({ reason }) => reason === 'FailedCreate');
  if (event === undefined || !lacksPods(owner)) return undefined;
  const isSuperseded = events.some(
    ({ reason, lastTimestamp }) =>
      reason === 'SuccessfulCreate' && timeOf(lastTimestamp) > timeOf(event.lastTimestamp),
  );
  if (isSuperseded) return undefined;
  const detail = event.message ?? '';
  return { reason: 'FailedCreate', detail, fix: admissionFix(detail, kubectl) };
}

function lacksPods({ kind, spec, status }: Workload): boolean {
  if (kind !== 'Job') return (status?.replicas ?? 0) < (spec?.replicas ?? 1);
  const hasEnded = status?.conditions?.some((each) => each.status === 'True') === true;
  return !hasEnded && (status?.active ?? 0) === 0;
}

function admissionFix(message: string, kubectl: string): string {
  if (/quota/.test(message))
    return `Raise the ResourceQuota (\`${kubectl} describe resourcequota\`), or set requests and limits that fit it in the configuration.`;
  if (/usage per|limit to request ratio|must be less than or equal to/.test(message))
    return `Set requests and limits in the configuration that fit the namespace's LimitRange (\`${kubectl} describe limitrange\`).`;
  if (/PodSecurity|security context constraint/.test(message))
    return "Change the security context, sidecars or volumes in the configuration to meet the namespace's pod security policy.";
  return 'The API server rejects the pod. Create the object named in the message, or change the configuration or the admission policy. Kubernetes retries automatically.';
}

const timeOf = (timestamp: string | null | undefined): number => Date.parse(timestamp ?? '') || 0;

/** Messages quote registries and webhooks, and are printed to a terminal. */
const oneLine = (text: string): string => text.replace(/[\p{Cc}\s]+/gu, ' ').trim();

// Checks podSpec, which holds the Kubernetes PodSpec fields that have no key of their own.
import { when, type KeyProblem } from './backup-checks.ts';
import { verbatim } from './fields.ts';

const ACCOUNTS =
  'remove it; members and jobs get their own ServiceAccounts, which serviceAccount.annotations can annotate';
const ADDRESSES = "remove it; members find each other by their pods' DNS names";

/** The fields that podSpec must not set, and what to do instead. The chart reads this too. */
export const OWN_POD_FIELDS: Readonly<Record<string, string>> = {
  activeDeadlineSeconds: 'remove it; members run without a deadline',
  affinity: 'use placement.affinity',
  automountServiceAccountToken: ACCOUNTS,
  containers: 'use sidecars, or image, resources, extraEnv and extraVolumeMounts',
  enableServiceLinks: 'use extraEnv',
  ephemeralContainers: 'use sidecars, or kubectl debug',
  hostNetwork: 'use service.type or memberServices to expose the members',
  hostname: ADDRESSES,
  hostnameOverride: ADDRESSES,
  imagePullSecrets: 'use image.pullSecrets',
  initContainers: 'use initContainers, outside podSpec',
  nodeName: 'use placement.nodeSelector',
  nodeSelector: 'use placement.nodeSelector',
  priority: 'use placement.priorityClassName',
  priorityClassName: 'use placement.priorityClassName',
  readinessGates: 'remove it; the probes are built in',
  resources: 'use resources, reconcile.resources and backup.resources',
  restartPolicy: 'remove it; members and jobs need different policies',
  schedulingGates: 'use stopped: true to keep the members from running',
  serviceAccount: ACCOUNTS,
  serviceAccountName: ACCOUNTS,
  subdomain: ADDRESSES,
  terminationGracePeriodSeconds: "remove it; the members' grace period is 60 seconds",
  tolerations: 'use placement.tolerations',
  topologySpreadConstraints: 'use placement.topologySpreadConstraints',
  volumes: 'use extraVolumes',
};

const isId = (value: unknown): boolean =>
  typeof value === 'number' && Number.isInteger(value) && value >= 0 && value < 2 ** 31;

export function podSpecProblems(fields: Readonly<Record<string, unknown>>): KeyProblem[] {
  const owned = Object.entries(OWN_POD_FIELDS).flatMap(([field, advice]) =>
    when(field in fields, `podSpec.${field}`, `is managed by Binnacle: ${advice}`),
  );
  return [...owned, ...securityProblems(fields['securityContext'] ?? {})];
}

function securityProblems(context: unknown): KeyProblem[] {
  const path = 'podSpec.securityContext';
  const fields = verbatim('').safeParse(context).data;
  if (fields === undefined) return [[path, 'must be a mapping, such as {runAsUser: 1001}']];
  return [
    ...['fsGroup', 'runAsGroup', 'runAsUser'].flatMap((field) =>
      when(
        !isId(fields[field] ?? 0),
        `${path}.${field}`,
        'must be a numeric ID without quotes, such as 1001',
      ),
    ),
    ...when(
      fields['runAsUser'] === 0 && fields['runAsNonRoot'] !== false,
      `${path}.runAsUser`,
      'is 0, which keeps pods from starting; choose another user, or also set runAsNonRoot: false',
    ),
  ];
}

// Checks that span several keys: errors for conflicts, and warnings for valid but risky settings.
// The plain conflicts are a table, in conflicts.ts.
import { secondaryWarnings } from './secondary.ts';
import type { ClusterConfig } from './shape.ts';
import { diskWarnings, standbyProblems, when } from './backup-checks.ts';
import { clientProblems, clientWarnings } from './client-checks.ts';
import { CONFLICTS, conflictsIn } from './conflicts.ts';
import { portClash } from './local.ts';
import { service as serviceShape } from './network.ts';
import { noEffectWarnings } from './no-effect.ts';
import { podSpecProblems } from './pod-spec.ts';
import { autoMemory, quantityValue, quotaBytes } from './quantity.ts';
import { memberResources, quotaSteps, tooLittleMemory } from './sizing.ts';
import { retentionProblem } from './store.ts';
import { misspeltFields, unknownFieldWarnings } from './unknown-fields.ts';

const SELECTOR_LABELS = ['component', 'instance', 'name'].map((key) => `app.kubernetes.io/${key}`);

/** Flags that the kit sets or that would break its assumptions. */
export const OWN_FLAGS: ReadonlySet<string> = new Set([
  'name',
  'data-dir',
  'wal-dir',
  'force-new-cluster',
  'check-config',
  'config-file',
  'quota-backend-bytes',
  'auto-compaction-mode',
  'auto-compaction-retention',
  'auto-defragment',
  'data-check',
  'audit-log-path',
  'audit-log-mode',
  'audit-log-maxbackup',
  'audit-policy-file',
  'tls-dir',
  'client-state-dir',
  'installation',
  'replaced-by',
  'cert-file',
  'key-file',
  'trusted-ca-file',
  'client-cert-auth',
  'auto-tls',
  'peer-cert-file',
  'peer-key-file',
  'peer-trusted-ca-file',
  'peer-client-cert-auth',
  'peer-auto-tls',
  'client-crl-file',
  'peer-crl-file',
  'peer-cert-allowed-cn',
  'backup-status-file',
  'discovery',
  'discovery-srv',
  'discovery-mode',
]);
export const OWN_PREFIXES: readonly string[] = ['initial-', 'listen-', 'advertise-', 'kubernetes-'];

/** Environment variables that the kit sets in pods. */
const OWN_VARIABLES: ReadonlySet<string> = new Set([
  'POD_NAME',
  'POD_NAMESPACE',
  'BINNACLE_TLS_DIR',
  'BINNACLE_KIT_FILE',
  'BINNACLE_STANDBY_FROM',
]);

/** Volume names used by members or jobs. Kubernetes rejects a pod with duplicate volume names. */
const OWN_VOLUMES: ReadonlySet<unknown> = new Set(['backup-status', 'kit', 'tls', 'tmp']);

/** A path is a list if it has an index, or a key that may contain a dot. */
export type Finding = readonly [path: string | (string | number)[], message: string];

const isUnset = (value: unknown): boolean =>
  value === undefined || (Array.isArray(value) && value.length === 0);

const requestsAboveLimits = (
  path: readonly string[],
  { requests, limits }: ClusterConfig['backup']['resources'],
): Finding[] =>
  Object.entries(requests)
    .filter(([key, value]) => quantityValue(value) > quantityValue(limits[key] ?? value))
    .map(([key, value]) => [
      [...path, 'requests', key],
      `${value} exceeds the limit of ${limits[key]}`,
    ]);

/** Conflicts between keys, each of which makes the configuration invalid. */
export function contradictions(config: ClusterConfig, namespace = ''): Finding[] {
  const { members, local, storage, disruptionBudget: budget, backup } = config;
  const clash = portClash(members, local.clientPort, local.peerPort) ?? '';
  const retention = retentionProblem(config.autoCompaction) ?? '';
  const spare = Math.floor((members - 1) / 2);
  const sizeBytes = quantityValue(storage.size);
  return [
    ...when(clash !== '', 'local.peerPort', clash),
    ...when(retention !== '', 'autoCompaction.retention', retention),
    ...SELECTOR_LABELS.flatMap((label) =>
      when(
        label in config.podLabels,
        'podLabels',
        `${label} is in the selector of the StatefulSet and the Services, and cannot be changed; remove it`,
      ),
    ),
    ...when(
      budget.enabled && budget.maxUnavailable > Math.max(1, spare),
      'disruptionBudget.maxUnavailable',
      `would allow loss of quorum: ${members} members tolerate ${spare} unavailable; set it to ${Math.max(1, spare)} or less`,
    ),
    ...when(
      quotaBytes(storage.quota) >= sizeBytes,
      'storage.quota',
      `does not fit on a volume of ${storage.size}; lower it to half of storage.size, or increase storage.size`,
    ),
    ...when(
      storage.generation === 1 && quantityValue(storage.templateSize ?? '') > sizeBytes,
      'storage.templateSize',
      `exceeds storage.size (${storage.size}); set it to the size used at first installation`,
    ),
    ...conflictsIn(config, CONFLICTS),
    ...standbyProblems(config, namespace),
    ...clientProblems(config, namespace),
    ...serviceProblems(config),
    ...requestsAboveLimits(['resources'], memberResources(config)),
    ...requestsAboveLimits(['reconcile', 'resources'], config.reconcile.resources),
    ...requestsAboveLimits(['backup', 'resources'], backup.resources),
    ...tooLittleMemory(config),
    ...podSpecProblems(config.podSpec),
    ...misspeltFields(config),
    ...config.extraVolumes.flatMap(volumeProblems),
    ...config.extraFlags.flatMap(flagProblems),
  ];
}

const serviceProblems = ({ service }: ClusterConfig): Finding[] =>
  Object.entries(serviceShape.shape).flatMap(([key, schema]) => {
    const types = schema.meta()?.['forTypes'] as readonly string[] | undefined; // set by `forTypes`
    const value = service[key as keyof typeof service];
    if (types === undefined || types.includes(service.type)) return [];
    const [type, ...others] = types;
    const why = others.length === 0 ? `unless type is ${type}` : `with type: ${service.type}`;
    return when(!isUnset(value), `service.${key}`, `has no effect ${why}`);
  });

function volumeProblems({ name }: Record<string, unknown>, index: number): Finding[] {
  if (!OWN_VOLUMES.has(name)) return [];
  const message = `the volume name ${String(name)} is reserved; choose another name`;
  return [[`extraVolumes.${index}`, message]];
}

function flagProblems(flag: string, index: number): Finding[] {
  const name = flag.replace(/^--/, '').split('=')[0]!;
  if (!OWN_FLAGS.has(name) && !OWN_PREFIXES.some((prefix) => name.startsWith(prefix))) return [];
  const message = `--${name} is managed by Binnacle and cannot be overridden; remove it`;
  return [[['extraFlags', index], message]];
}

/** Whether the cluster is exposed outside Kubernetes with a certificate that the kit requests. */
function isOutside({ service, memberServices, tls }: ClusterConfig): boolean {
  return tls.issuer !== 'provided' && (service.type !== 'ClusterIP' || memberServices.enabled);
}

/**
 * Warnings to print before deploying. An even member count is only a warning, because a cluster
 * passes through one when it scales from 3 to 5 and `kubectl scale` bypasses validation.
 */
export function warningsOf(config: ClusterConfig): string[] {
  const { members, storage, tls, disruptionBudget, image } = config;
  const found: string[] = [];
  if (members % 2 === 0)
    found.push(
      `members: ${members} members tolerate no more failures than ${members - 1}; use ${members - 1} or ${members + 1}`,
    );
  if (members > 7)
    found.push(
      `members: each write waits for ${Math.ceil((members + 1) / 2)} of ${members} members; 5 members are usually enough`,
    );
  if (2 * quotaBytes(storage.quota) > quantityValue(storage.size))
    found.push(
      `storage.size: ${storage.size} is too small for a second copy of a ${storage.quota} database, which an in-place restore needs`,
    );
  const usual = autoMemory(1);
  const auto = autoMemory(quotaSteps(config));
  for (const kind of ['limits', 'requests'] as const)
    if (config.resources[kind].memory === usual[kind] && usual[kind] !== auto[kind])
      found.push(
        `resources.${kind}.memory: ${usual[kind]} is used as set; a ${storage.quota} database gets ${auto[kind]} with memory: auto`,
      );
  found.push(...diskWarnings(config), ...secondaryWarnings(config.backup));
  if (tls.certificateLifetimeDays > tls.caLifetimeDays)
    found.push(
      `tls.certificateLifetimeDays: ${tls.certificateLifetimeDays} days is capped at the CA lifetime of ${tls.caLifetimeDays} days`,
    );
  if (tls.mode !== 'plain' && tls.extraSans.length === 0 && isOutside(config))
    found.push(
      'tls.extraSans: is empty, so clients outside Kubernetes will reject the server certificate; add the name or address that they connect to',
    );
  if (tls.mode === 'plain')
    found.push(
      'tls.mode: plain allows any client that can reach the client port to read and write',
    );
  const { issuerName, issuerKind } = tls.certManager;
  if (tls.issuer === 'cert-manager' && issuerName !== '' && issuerKind.includes('Cluster'))
    found.push(
      `tls.certManager.issuerKind: anyone who can request a certificate from this ${issuerKind}, in any namespace, can request CN=root and gets full access; use an Issuer with a CA of its own`,
    );
  found.push(
    ...clientWarnings(config),
    ...noEffectWarnings(config),
    ...unknownFieldWarnings(config),
  );
  if (disruptionBudget.enabled && disruptionBudget.maxUnavailable === 0)
    found.push('disruptionBudget.maxUnavailable: 0 blocks draining any node that runs a member');
  for (const [index, { name }] of config.extraEnv.entries())
    if (OWN_VARIABLES.has(name))
      found.push(`extraEnv.${index}: ${name} is set by Binnacle; this entry has no effect`);
  if (image.tag === 'latest' && image.digest === '')
    found.push(
      'image.tag: latest can point to a different image at any time; use a version or a digest',
    );
  return found;
}

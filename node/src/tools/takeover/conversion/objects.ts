// The other objects of the release, which the upgrade replaces or deletes.
import { parseQuantity, type KubernetesObject } from '../../../operations/kubernetes/index.ts';
import { tokenFiles } from '../credentials.ts';
import {
  combined,
  idOf,
  isMap,
  pick,
  unknownFields,
  valueAt,
  type Conversion,
} from '../findings.ts';
import type { Installation } from '../installation.ts';
import { ownAnnotations, ownLabels, without } from './metadata.ts';
import { forBinnacle } from './network-policies.ts';

/** The default of backup.destination.volume.size. */
const USUAL_BACKUP_BYTES = 10 * 2 ** 30;

type Converter = (object: KubernetesObject, installation: Installation) => Conversion | undefined;

export const isSnapshotter = ({ kind, metadata }: KubernetesObject): boolean =>
  kind === 'CronJob' && metadata.name?.endsWith('-snapshotter') === true;

/** The claim that Bitnami's CronJob writes snapshots to. */
export const snapshotClaimOf = ({ template }: Installation): string | undefined =>
  template.volumeAt('/snapshots')?.persistentVolumeClaim?.claimName;

/** By kind. Undefined means that the object is not one that Bitnami's chart renders. */
const CONVERTERS: Readonly<Record<string, Converter>> = {
  // Other parts convert these from their live state.
  StatefulSet: ({ metadata }, { name }) => (metadata.name === name ? {} : undefined),
  NetworkPolicy: ({ metadata }, { name }) => (metadata.name === name ? {} : undefined),
  Service({ metadata }, { name, set }) {
    if (metadata.name !== `${name}-headless`) return metadata.name === name ? {} : undefined;
    const known = [
      'service.alpha.kubernetes.io/tolerate-unready-endpoints',
      ...Object.keys(set.metadata.annotations ?? {}),
    ];
    return {
      findings: unknownFields('headless.annotations', ownAnnotations(metadata.annotations), known),
    };
  },
  PodDisruptionBudget(budget, { name, set }) {
    const [least, most] = ['minAvailable', 'maxUnavailable'].map(
      (key) => `${valueAt(budget, ['spec', key])}`,
    );
    const allowsNone =
      /^0%?$/.test(most ?? '') || least === '100%' || Number(least) >= set.spec.replicas;
    const values = allowsNone ? { disruptionBudget: { maxUnavailable: 0 } } : {};
    return budget.metadata.name === name ? { values } : undefined;
  },
  ServiceAccount({ metadata }, { set, template }) {
    if (metadata.name !== template.spec.serviceAccountName) return undefined;
    const isCommon = (key: string) => key in (set.metadata.annotations ?? {});
    const memberAnnotations = without(ownAnnotations(metadata.annotations), isCommon);
    const labels = Object.keys(set.metadata.labels ?? {});
    const findings = unknownFields('serviceAccount.labels', ownLabels(metadata.labels), labels);
    return { values: { serviceAccount: { memberAnnotations } }, findings };
  },
  Secret: convertSecret,
  CronJob(job, installation) {
    // Members are defragmented automatically.
    if (job.metadata.name === `${installation.name}-defrag`) return {};
    return isSnapshotter(job) ? convertSnapshots(job, installation) : undefined;
  },
  PersistentVolumeClaim: ({ metadata }, installation) =>
    metadata.name === snapshotClaimOf(installation) ? {} : undefined,
  PrometheusRule: (rule) => ({ values: { extraDeploy: [manifestOf(rule)] } }),
  PodMonitor(monitor, installation) {
    const spec = forBinnacle(valueAt(monitor, ['spec']), installation);
    const endpoints = valueAt(spec, ['podMetricsEndpoints']);
    if (!isMap(spec) || !Array.isArray(endpoints)) return undefined;
    // Binnacle's metrics port has no TLS.
    const plain = { port: 'metrics', scheme: 'http', tlsConfig: undefined };
    const podMetricsEndpoints = endpoints.map((one: object) => ({ ...one, ...plain }));
    return {
      values: { extraDeploy: [{ ...manifestOf(monitor), spec: { ...spec, podMetricsEndpoints } }] },
    };
  },
};

export function convertObjects(installation: Installation): Conversion {
  const text = 'The upgrade deletes it. To keep it, add it to extraDeploy in the file of values';
  return combined(
    installation.objects.map((object) => {
      const converted = CONVERTERS[object.kind ?? '']?.(object, installation);
      return converted ?? { findings: [{ name: idOf(object), text, isDeleted: true }] };
    }),
  );
}

const manifestOf = (object: KubernetesObject): object => ({
  ...pick(object, ['apiVersion', 'kind']),
  metadata: {
    ...pick(object.metadata, ['name', 'namespace']),
    labels: without(object.metadata.labels, (key) => key === 'helm.sh/chart'),
  },
  ...pick(object, ['spec']),
});

/** The takeover copies the password and the token key. A parent chart keeps reading the password. */
function convertSecret(
  secret: KubernetesObject,
  installation: Installation,
): Conversion | undefined {
  const { template, release, otherPods } = installation;
  const { name = '' } = secret.metadata;
  const isPassword = template.secretOfVariable('ETCD_ROOT_PASSWORD')?.name === name;
  const isToken = tokenFiles(template).some(
    ([, path]) => template.secretOfFile(path)?.name === name,
  );
  if (!isPassword && !isToken) return undefined;
  if (isPassword && release?.path.length) return {};
  const reference = new RegExp(`"secret(Name":|(KeyRef|Ref)?":\\{[^{}]*"name":)"${name}"`);
  const isOfChart = ({ metadata }: KubernetesObject) =>
    metadata.labels?.['app.kubernetes.io/name'] === 'etcd';
  const readers = otherPods.filter(
    (pod) => !isOfChart(pod) && reference.test(JSON.stringify(pod.spec)),
  );
  const text = `The upgrade deletes it, but pod ${readers[0]?.metadata.name} reads it. Give that pod a copy first`;
  return { findings: readers.length > 0 ? [{ name: idOf(secret), text }] : [] };
}

/** The backups stay on the kind of storage that the user has chosen for the snapshots. */
function convertSnapshots(job: KubernetesObject, installation: Installation): Conversion {
  const name = snapshotClaimOf(installation);
  const claim = installation.objects.find((one) => idOf(one) === `PersistentVolumeClaim/${name}`);
  const size = `${valueAt(claim, ['spec', 'resources', 'requests', 'storage'])}`;
  const volume = {
    class: valueAt(claim, ['spec', 'storageClassName']) || undefined,
    size: (parseQuantity(size) ?? 0) > USUAL_BACKUP_BYTES ? size : undefined,
  };
  const isShared = claim === undefined && name !== undefined;
  const backup = {
    enabled: true,
    schedule: valueAt(job, ['spec', 'schedule']),
    destination: { volume: isShared ? { existingClaim: name } : volume },
    // Backups are deleted early to make space only on the chart's own volume.
    ...(isShared && { retention: { count: 1, days: 1 } }),
  };
  const place = isShared ? `the volume ${name}, which must hold those of one day` : 'a new volume';
  const note = `Verified backups replace the snapshots, on ${place}. The old snapshots are kept. No backup is restored automatically`;
  const pod = valueAt(job, ['spec', 'jobTemplate', 'spec', 'template', 'spec']);
  const text = JSON.stringify(valueAt(pod, ['containers']) ?? []);
  const own = {
    // Another command may, for example, upload the snapshots.
    command: text !== '[]' && !text.includes('"command":["/opt/bitnami/scripts/etcd/snapshot.sh"]'),
    ...pick(isMap(pod) ? pod : {}, ['nodeSelector', 'tolerations', 'serviceAccountName']),
  };
  return { values: { backup }, notes: [note], findings: unknownFields('snapshotter', own, []) };
}

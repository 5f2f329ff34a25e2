// The StatefulSet's own fields, its volumes and the database quota.
import { claimOfPod, parseQuantity } from '../../../operations/kubernetes/index.ts';
import { unknownFields, type Conversion } from '../findings.ts';
import { podNames, type Installation } from '../installation.ts';
import { ownAnnotations, ownLabels } from './metadata.ts';

const MIB = 2 ** 20;
const ETCD_QUOTA_BYTES = 2048 * MIB;

/** Binnacle has rules of its own for starting and updating pods, and always retains the volumes. */
const SET_FIELDS = [
  ...['replicas', 'selector', 'serviceName', 'template', 'volumeClaimTemplates'],
  ...['minReadySeconds', 'podManagementPolicy', 'revisionHistoryLimit', 'updateStrategy'],
  'persistentVolumeClaimRetentionPolicy',
];

export const etcdQuotaBytes = ({ template }: Installation): number =>
  Math.max(Number(template.value('ETCD_QUOTA_BACKEND_BYTES')) || 0, 0) || ETCD_QUOTA_BYTES;

export function convertStorage(installation: Installation): Conversion {
  const { set } = installation;
  const templates = set.spec.volumeClaimTemplates ?? [];
  const data = templates.find(({ metadata }) => metadata.name === 'data');
  const size = sizeOf(installation) ?? data?.spec?.resources?.requests?.['storage'] ?? '';
  const sizeBytes = parseQuantity(size) ?? Infinity;
  const quotaBytes = etcdQuotaBytes(installation);
  // As in the chart, the other half is for the log and for restores.
  const fits = quotaBytes < sizeBytes;
  const quota = `${Math.ceil((fits ? quotaBytes : sizeBytes / 2) / MIB)}MiB`;
  const storage = {
    class: data?.spec?.storageClassName,
    size: size || undefined,
    quota: fits && quotaBytes === ETCD_QUOTA_BYTES ? undefined : quota,
    labels: ownLabels(data?.metadata.labels),
    annotations: data?.metadata.annotations,
  };
  const { labels, annotations } = set.metadata;
  const claimFields = ['accessModes', 'resources', 'storageClassName', 'volumeMode'];
  const lowered = `The quota becomes ${quota}, because etcd's ${Math.ceil(quotaBytes / MIB)}MiB does not fit on a volume of ${size}. To keep it, raise storage.size and storage.quota in the file of values`;
  return {
    values: {
      storage,
      commonLabels: ownLabels(labels),
      commonAnnotations: ownAnnotations(annotations),
    },
    findings: [
      ...unknownFields('statefulSet', set.spec, SET_FIELDS),
      ...unknownFields('claim', data?.spec ?? {}, claimFields),
      ...templates
        .filter((one) => one !== data)
        .map(({ metadata }) => ({
          name: `claim/${metadata.name}`,
          text: 'Members have only the volume data. These claims stay, but are not mounted',
        })),
    ],
    notes: fits ? [] : [lowered],
  };
}

/** That of the smallest claim, which is larger than the template's if they were expanded. */
function sizeOf({ name, set, claims }: Installation): string | undefined {
  const used = podNames(name, set.spec.replicas).map(claimOfPod);
  return claims
    .filter(({ metadata }) => used.includes(metadata.name ?? ''))
    .flatMap(({ spec }) => spec?.resources?.requests?.['storage'] ?? [])
    .sort((a, b) => (parseQuantity(a) ?? 0) - (parseQuantity(b) ?? 0))[0];
}

// The values with which Binnacle's chart continues an etcd: the same names, volumes, certificates
// and tokens, and the settings that its clients would notice.
import { stringify } from 'yaml';
import { CLIENT_PORT } from '../../kubernetes/index.ts';
import { authTokenIn, tlsSecret, tokenSecret, type Credentials } from './credentials.ts';
import type { EtcdPod } from './etcd-pod.ts';
import { clusterDomainOf, type Installation } from './installation.ts';

export const KEEP_VERSION_FLAG = '--keep-cluster-version';
const TOKEN_DIRECTORY = '/etc/etcd-token';
const MIB = 1024 * 1024;

/** Limits that clients rely on, and timeouts that must be equal on all members. */
const KEPT_FLAGS = ['max-request-bytes', 'max-txn-ops', 'heartbeat-interval', 'election-timeout'];

/** YAML. Keys without a value are omitted. */
export function valuesFor(installation: Installation, { mode, secrets }: Credentials): string {
  const { name, set, template, service, release } = installation;
  const hasTokenKey = secrets.has(tokenSecret(name));
  const claim = set.spec.volumeClaimTemplates?.find(({ metadata }) => metadata.name === 'data');
  const quotaBytes = Number(template.value('ETCD_QUOTA_BACKEND_BYTES'));
  const { nodeSelector, tolerations, affinity: { nodeAffinity } = {} } = template.spec;
  const values = {
    fullnameOverride: name,
    clusterDomain: clusterDomainOf(installation),
    members: set.spec.replicas,
    storage: {
      class: claim?.spec?.storageClassName,
      size: claim?.spec?.resources?.requests?.['storage'],
      quota: quotaBytes > 0 ? `${Math.ceil(quotaBytes / MIB)}MiB` : undefined,
    },
    tls: { mode, ...(mode !== 'plain' && providedCertificates(name)) },
    service: {
      type: service?.spec.type,
      nodePort: service?.spec.ports?.find(({ port }) => port === CLIENT_PORT)?.nodePort,
    },
    autoCompaction: compactionOf(template),
    placement: { nodeSelector, tolerations, affinity: nodeAffinity && { nodeAffinity } },
    podSpec: podFieldsOf(template),
    extraFlags: [
      KEEP_VERSION_FLAG,
      ...(hasTokenKey ? [`--auth-token=${authTokenIn(template, TOKEN_DIRECTORY)}`] : []),
      ...KEPT_FLAGS.flatMap((flag) => {
        const value = template.value(`ETCD_${flag.replaceAll('-', '_').toUpperCase()}`);
        return value === '' ? [] : `--${flag}=${value}`;
      }),
    ],
    ...(hasTokenKey && {
      extraVolumes: [{ name: 'etcd-token', secret: { secretName: tokenSecret(name) } }],
      extraVolumeMounts: [{ name: 'etcd-token', mountPath: TOKEN_DIRECTORY, readOnly: true }],
    }),
  };
  return stringify(release?.alias ? { [release.alias]: values } : values);
}

const providedCertificates = (name: string) => ({
  issuer: 'provided',
  provided: {
    serverSecret: tlsSecret(name, 'server'),
    peerSecret: tlsSecret(name, 'peer'),
    clientSecret: tlsSecret(name, 'client'),
  },
});

/** As in etcd, the default mode is periodic, and a retention of 0 disables compaction. */
function compactionOf(pod: EtcdPod) {
  const retention = pod.value('ETCD_AUTO_COMPACTION_RETENTION');
  if (!/[1-9]/.test(retention)) return undefined;
  return { mode: pod.value('ETCD_AUTO_COMPACTION_MODE') || 'periodic', retention };
}

/**
 * The user stays, because Kubernetes does not change the owner of hostPath and NFS volumes. etcd can
 * then also open the data again: Bitnami's image deletes data that it cannot start on.
 */
function podFieldsOf({ spec, container }: EtcdPod) {
  const { runAsUser, runAsGroup, fsGroup } = {
    ...spec.securityContext,
    ...container.securityContext,
  };
  const { schedulerName, runtimeClassName, dnsConfig } = spec;
  return {
    securityContext: runAsUser ? { runAsUser, runAsGroup, fsGroup } : undefined,
    schedulerName: schedulerName === 'default-scheduler' ? undefined : schedulerName,
    runtimeClassName,
    dnsConfig,
  };
}

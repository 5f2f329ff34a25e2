// The variables and arguments of etcd.
import { messageOf } from '../../../foundation/base/index.ts';
import { OWN_FLAGS, OWN_PREFIXES } from '../../../operations/cluster-config/index.ts';
import { collectFlags, unknownVariables } from '../../../store/server-flags/index.ts';
import { authTokenIn, tokenFiles, tokenSecret } from '../credentials.ts';
import type { EtcdPod, Variable } from '../etcd-pod.ts';
import { combined, type Conversion } from '../findings.ts';
import type { Installation } from '../installation.ts';

export const KEEP_VERSION_FLAG = '--keep-cluster-version';
const TOKEN_DIRECTORY = '/etc/etcd-token';

const anyOf = (...patterns: string[]): RegExp => new RegExp(`^(${patterns.join('|')})$`);

/** Other parts of the takeover carry these over, or reject them. */
const CONVERTED = anyOf(
  'ETCD_(NAME|DATA_DIR|WAL_DIR|CONFIG_FILE|QUOTA_BACKEND_BYTES|AUTH_TOKEN|ROOT_PASSWORD(_FILE)?)',
  'ETCD_AUTO_COMPACTION_(MODE|RETENTION)',
  'ETCD_(LISTEN|ADVERTISE|INITIAL_ADVERTISE)_(CLIENT|PEER)_URLS',
  'ETCD_(PEER_)?(CERT_FILE|KEY_FILE|TRUSTED_CA_FILE|CLIENT_CERT_AUTH|AUTO_TLS)',
  'ETCD_(DISASTER_RECOVERY|DISABLE_PRESTOP)',
  // Peers must have the one common name that the certificates are checked for.
  'ETCD_PEER_CERT_ALLOWED_CN',
);

/** These matter only to a new cluster, to Go, or to Bitnami's scripts. */
const WITHOUT_EFFECT = anyOf(
  'ETCD_INITIAL_CLUSTER(_STATE|_TOKEN)?',
  'ETCD_(START_FROM_SNAPSHOT|INIT_SNAPSHOT_FILENAME|INIT_SNAPSHOTS_DIR)',
  'ETCD_(ON_K8S|CLUSTER_DOMAIN|DISABLE_STORE_MEMBER_ID)',
  'ALLOW_NONE_AUTHENTICATION|BITNAMI_DEBUG|MY_(POD_IP|POD_NAME|STS_NAME)|ETCDCTL_API',
  'GO(MAXPROCS|GC|MEMLIMIT)',
);

export function convertFlags({ name, template }: Installation): Conversion {
  const text = 'This part of the command line is not a flag of etcd, and is not carried over';
  return combined([
    { values: { autoCompaction: compactionOf(template), extraFlags: [KEEP_VERSION_FLAG] } },
    { values: tokenValues(name, template) },
    ...[...template.variables.values()].map(convertVariable),
    { findings: template.otherWords.length > 0 ? [{ name: 'command', text }] : [] },
  ]);
}

function convertVariable({ name, value = '', valueFrom }: Variable): Conversion {
  if (CONVERTED.test(name) || WITHOUT_EFFECT.test(name)) return {};
  if (name === 'ETCD_LISTEN_METRICS_URLS') return { notes: ['Metrics move to port 2381'] };
  const refused = (text: string): Conversion => ({ findings: [{ name, text }] });
  const environment = { [name]: value };
  if (!name.startsWith('ETCD_') || unknownVariables({ [name]: 'set' }).length > 0)
    return refused(
      'This variable is unknown. To keep it, add it to extraEnv in the file of values',
    );
  if (value.includes('$(') || (value === '' && valueFrom !== undefined))
    return refused(
      'Its value is only known in the pod. To keep it, add it to extraEnv in the file of values',
    );
  try {
    const flags = [...collectFlags({ argv: [], environment })];
    if (flags.some(([flag]) => flag.endsWith('crl-file')))
      return refused(
        'The chart has no revocation lists, so revoked certificates would be accepted again',
      );
    if (
      flags.some(
        ([flag]) => OWN_FLAGS.has(flag) || OWN_PREFIXES.some((one) => flag.startsWith(one)),
      )
    )
      return refused('The chart manages this setting');
    if (flags.some(([flag, text]) => /^discovery|-file$/.test(flag) || /(^|,)\//.test(text)))
      return refused("It names a file or a service of etcd's pod, and is not carried over");
    if (valueFrom !== undefined) return { values: { extraEnv: [{ name, valueFrom }] } };
    return { values: { extraFlags: flags.map(([flag, text]) => `--${flag}=${text}`) } };
  } catch (error) {
    return refused(messageOf(error));
  }
}

function tokenValues(name: string, pod: EtcdPod) {
  if (tokenFiles(pod).length === 0) return {};
  return {
    extraFlags: [`--auth-token=${authTokenIn(pod, TOKEN_DIRECTORY)}`],
    extraVolumes: [{ name: 'etcd-token', secret: { secretName: tokenSecret(name) } }],
    extraVolumeMounts: [{ name: 'etcd-token', mountPath: TOKEN_DIRECTORY, readOnly: true }],
  };
}

/** As in etcd, the default mode is periodic, and a retention of 0 disables compaction. */
function compactionOf(pod: EtcdPod) {
  const retention = pod.value('ETCD_AUTO_COMPACTION_RETENTION');
  if (!/[1-9]/.test(retention)) return undefined;
  return { mode: pod.value('ETCD_AUTO_COMPACTION_MODE') || 'periodic', retention };
}

// Reads the cluster that `binnacle recover` works on from the environment of a member pod.
import { join } from 'node:path';
import { secretFiles, type ClusterAccess } from '../../../operations/cluster-access/index.ts';
import type { PodContext } from '../../../operations/recovery/index.ts';
import { TLS_DIR_VARIABLE, policyIn } from '../ctl/pod-access.ts';

/**
 * Returns undefined outside a member pod. BINNACLE_TEST_POD_HOSTS supports tests that run without
 * pods.
 */
export function podContext(environment: NodeJS.ProcessEnv): PodContext | undefined {
  const { POD_NAME: pod, POD_NAMESPACE: namespace, BINNACLE_TEST_POD_HOSTS: pattern } = environment;
  const statefulSet = /^(?<name>.+)-\d+$/.exec(pod ?? '')?.groups?.['name'];
  if (statefulSet === undefined || namespace === undefined) return undefined;
  return {
    namespace,
    statefulSet,
    access: () => accessOf(statefulSet, environment[TLS_DIR_VARIABLE] ?? '/etc/binnacle/tls'),
    hostOf: (ordinal) =>
      pattern?.replace('%d', String(ordinal + 1)) ??
      `${statefulSet}-${ordinal}.${statefulSet}-headless.${namespace}.svc`,
  };
}

function accessOf(statefulSet: string, tlsDir: string): ClusterAccess {
  const isSecure = policyIn(tlsDir).advertise === 'https';
  const peer = secretFiles(join(tlsDir, 'peer'));
  return {
    kind: 'kubernetes',
    name: statefulSet,
    endpoints: [],
    peerName: `${statefulSet}-peer`,
    tls: isSecure ? { client: peer, peer } : undefined,
  };
}

// Reads the cluster's connection settings from the files that the kit mounts into a Kubernetes job.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { codeOf, messageOf, peerCommonName } from '../../foundation/base/index.ts';
import type { TlsOptions } from '../../foundation/client/index.ts';
import type { KitFile } from '../cluster-config/index.ts';
import { CLIENT_PORT, podHosts, serviceHost } from '../kubernetes/index.ts';
import { POLICY_FILE, readTlsPolicies } from '../../store/server-flags/tls-policy.ts';
import { readLogin } from '../../store/server-flags/login-secret.ts';
import { secretFiles, type ClusterAccess } from './access.ts';

const CLIENT_DIR = '/etc/binnacle/client';
const TLS_DIR = '/etc/binnacle/tls';

export interface KitDirectories {
  /** Mount point of the Secret RELEASE-client-tls. */
  readonly clientDir?: string;
  /** Contains policy.json, peer/ and login/. */
  readonly tlsDir?: string;
}

export function kitCluster(
  kit: KitFile,
  { clientDir = CLIENT_DIR, tlsDir = TLS_DIR }: KitDirectories = {},
): ClusterAccess {
  const isSecure = advertisesTls(kit, tlsDir);
  const scheme = isSecure ? 'https' : 'http';
  const { name, namespace, members } = kit;
  const hosts = [serviceHost(kit), ...podHosts(kit, members)];
  const login = readLogin(tlsDir);
  return {
    kind: 'kubernetes',
    stateDir: tlsDir,
    name,
    namespace,
    endpoints: hosts.map((host) => `${scheme}://${host}:${CLIENT_PORT}`),
    peerName: peerCommonName(name),
    ...(login === undefined ? {} : { login }),
    tls: isSecure
      ? { client: filesIn(clientDir), peer: peerFilesIn(join(tlsDir, 'peer')) }
      : undefined,
  };
}

function advertisesTls({ tls }: KitFile, tlsDir: string): boolean {
  try {
    return readTlsPolicies(tlsDir)[0].advertise === 'https';
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return tls.mode !== 'plain';
    const message = `cannot read the TLS policy ${join(tlsDir, POLICY_FILE)}: ${messageOf(error)}`;
    throw new Error(message, { cause: error });
  }
}

function filesIn(directory: string): TlsOptions {
  const { caFile, certFile, keyFile } = secretFiles(directory);
  if (!existsSync(caFile)) {
    throw new Error(
      `the cluster requires TLS, but ${caFile} does not exist: check that the client Secret is mounted`,
    );
  }
  return { caFile, ...(existsSync(certFile) ? { certFile, keyFile } : {}) };
}

function peerFilesIn(directory: string): TlsOptions | undefined {
  return existsSync(join(directory, 'ca.crt')) ? filesIn(directory) : undefined;
}

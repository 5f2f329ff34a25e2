// Builds a member's command line from the cluster state.
import { isIPv6 } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { MAX_MEMBERS } from '../../operations/kubernetes/addresses.ts';
import { readLogin } from '../../store/server-flags/login-secret.ts';
import {
  auditFlags,
  compactionFlags,
  quotaBytes,
  type ClusterConfig,
} from '../../operations/cluster-config/index.ts';
import { CLIENT } from './pki.ts';
import type { Paths } from './paths.ts';
import type { ClusterState, MemberState } from './state.ts';
import { combinedCaFile, trustedCaFile } from './trust-bundle.ts';
import type { ClientOptions } from '../../foundation/client/index.ts';

export function clientUrl(state: ClusterState, member: MemberState): string {
  return url(state, member.clientPort);
}

export function peerUrl(state: ClusterState, member: MemberState): string {
  return url(state, member.peerPort);
}

function url(state: ClusterState, port: number): string {
  const host = isIPv6(state.host) ? `[${state.host}]` : state.host;
  return `${state.tls === 'plain' ? 'http' : 'https'}://${host}:${port}`;
}

/** What a client needs to connect. The files are undefined without TLS. */
export interface ClientConnection {
  readonly endpoints: readonly string[];
  readonly caFile: string | undefined;
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
  /** Without TLS, once a client has been declared. */
  readonly login?: { readonly user: string; readonly password: string };
}

export function accessTo(paths: Paths, state: ClusterState): ClientConnection {
  const isSecure = state.tls === 'mutual';
  const login = isSecure ? undefined : readLogin(paths.root);
  return {
    endpoints: state.members.map((member) => clientUrl(state, member)),
    caFile: isSecure ? trustedCaFile(paths) : undefined,
    certFile: isSecure ? paths.certFile(CLIENT) : undefined,
    keyFile: isSecure ? paths.keyFile(CLIENT) : undefined,
    ...(login && { login }),
  };
}

export function clientOptionsOf({
  endpoints,
  caFile,
  certFile,
  keyFile,
  login,
}: ClientConnection): ClientOptions {
  if (caFile === undefined || certFile === undefined || keyFile === undefined)
    return { endpoints, ...login };
  return { endpoints, tls: { caFile, certFile, keyFile } };
}

export function memberFlags(
  paths: Paths,
  config: ClusterConfig,
  state: ClusterState,
  member: MemberState,
): string[] {
  // --initial-cluster is read only with an empty data directory, when bootstrapping or joining.
  const known = state.members.filter((each) => each.phase === 'member' || each === member);
  const initialCluster = known.map((each) => `${each.name}=${peerUrl(state, each)}`).join(',');
  return [
    '--name',
    member.name,
    '--data-dir',
    paths.dataDir(member.name),
    '--listen-client-urls',
    clientUrl(state, member),
    '--advertise-client-urls',
    clientUrl(state, member),
    '--listen-peer-urls',
    peerUrl(state, member),
    '--initial-advertise-peer-urls',
    peerUrl(state, member),
    '--initial-cluster',
    initialCluster,
    '--initial-cluster-token',
    state.token,

    '--initial-cluster-state',
    state.founded || member.phase === 'joining' ? 'existing' : 'new',
    '--client-state-dir',
    paths.root,
    ...(state.tls === 'mutual' ? tlsFlags(paths, member.name) : []),
    ...settingFlags(paths, config, member.name),
  ];
}

/** Settings that can change after creation. Members restart to apply them. */
export function settingFlags(paths: Paths, config: ClusterConfig, name: string): string[] {
  const compaction = compactionFlags(config);
  return [
    '--quota-backend-bytes',
    String(quotaBytes(config.storage.quota)),
    '--auto-compaction-mode',
    compaction.mode,
    '--auto-compaction-retention',
    compaction.retention,
    `--data-check=${config.storage.dataCheck}`,
    // Replaces the value in tlsFlags. Peers still trust only the cluster's own CA.
    ...(config.local.trustBundle !== '' && config.tls.mode === 'mutual'
      ? ['--trusted-ca-file', combinedCaFile(paths)]
      : []),
    ...auditFlags({ ...config.audit, path: auditLogOf(config, name) }, paths.auditPolicy),
    ...config.extraFlags.map((flag) =>
      flag.replace(/(?<=[=,])~\/[^,]*/g, (path) => paths.resolve(path)),
    ),
  ];
}

/** Each member has its own file: /var/log/audit.log becomes /var/log/m1/audit.log for m1. */
function auditLogOf({ audit: { path } }: ClusterConfig, name: string): string {
  return path.startsWith('/') ? join(dirname(path), name, basename(path)) : path;
}

function tlsFlags(paths: Paths, name: string): string[] {
  const certFile = paths.certFile(name);
  const keyFile = paths.keyFile(name);
  return [
    '--cert-file',
    certFile,
    '--key-file',
    keyFile,
    '--client-cert-auth',
    '--trusted-ca-file',
    paths.caFile,
    '--peer-cert-file',
    certFile,
    '--peer-key-file',
    keyFile,
    '--peer-client-cert-auth',
    '--peer-trusted-ca-file',
    paths.caFile,
    // The same CA issues the certificates of declared clients. Restores use root's.
    '--peer-cert-allowed-cn',
    [...Array.from({ length: MAX_MEMBERS }, (_, index) => `m${index + 1}`), 'root'].join(','),
  ];
}

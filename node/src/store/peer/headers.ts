// The identity headers of peer requests and responses, and their validation.
import type { IncomingHttpHeaders } from 'node:http';
import { clusterVersionOf, compareVersions } from '../../foundation/base/versions.ts';
import { formatId } from '../../foundation/base/ids.ts';
import { MIN_CLUSTER_VERSION } from './limits.ts';
import type { PeerTransportOptions } from './options.ts';

type Identity = Pick<
  PeerTransportOptions,
  'memberId' | 'clusterId' | 'urls' | 'serverVersion' | 'declarations'
>;

/** The sender has a router, so it can receive packets. */
export const ROUTER_HEADER = 'x-binnacle-router';
const DECLARATIONS_HEADER = 'x-binnacle-declarations';
/** A proxy may drop a header without a value. */
const NO_DECLARATIONS = 'none';

export function identityHeaders(identity: Identity): Record<string, string> {
  const headers: Record<string, string> = {
    'X-Server-From': formatId(identity.memberId),
    'X-Server-Version': identity.serverVersion,
    'X-Min-Cluster-Version': MIN_CLUSTER_VERSION,
    'X-Etcd-Cluster-ID': formatId(identity.clusterId),
  };
  const urls = identity.urls();
  if (urls.length > 0) headers['X-PeerURLs'] = urls.join(',');
  const declarations = identity.declarations?.();
  if (declarations) headers[DECLARATIONS_HEADER] = declarations.join(',') || NO_DECLARATIONS;
  return headers;
}

export function declarationsOf(headers: IncomingHttpHeaders): string[] | undefined {
  const text = headerOf(headers, DECLARATIONS_HEADER);
  return text === '' ? undefined : text.split(',');
}

/** Returns '' if the header is missing. */
export function headerOf(headers: IncomingHttpHeaders, name: string): string {
  const value = headers[name];
  return typeof value === 'string' ? value : '';
}

/** The reason to reject a request, if any. etcd matches on `text`, the body of the 412 response. */
export function findIncompatibility(
  headers: IncomingHttpHeaders,
  local: Identity,
): { readonly text: string; readonly detail: string } | undefined {
  const version = headerOf(headers, 'x-server-version');
  const minimum = headerOf(headers, 'x-min-cluster-version') || MIN_CLUSTER_VERSION;
  if (!isAtLeast(version, MIN_CLUSTER_VERSION) || !isAtLeast(local.serverVersion, minimum)) {
    const detail = `the peer has version "${version}" and requires ${minimum}; this member has ${local.serverVersion}`;
    return { text: 'incompatible version', detail };
  }
  const theirs = headerOf(headers, 'x-etcd-cluster-id');
  const ours = formatId(local.clusterId);
  const detail = `the peer belongs to cluster ${theirs}, and this member to ${ours}`;
  return theirs === ours ? undefined : { text: 'cluster ID mismatch', detail };
}

/** Ignores the patch version. False if either version is malformed. */
const isAtLeast = (version: string, minimum: string): boolean =>
  [version, minimum].every((one) => /^\d{1,6}\.\d{1,6}\.\d/.test(one)) &&
  compareVersions(clusterVersionOf(version), clusterVersionOf(minimum)) >= 0;

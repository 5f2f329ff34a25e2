// The identity headers of peer requests and responses, and their validation.
import type { IncomingHttpHeaders } from 'node:http';
import { formatId, type ClusterId, type MemberId } from '../base/ids.ts';

export interface Identity {
  readonly memberId: MemberId;
  readonly clusterId: ClusterId;
  readonly urls: readonly string[];
  readonly serverVersion: string;
  readonly minClusterVersion: string;
}

/** The sender has a router, so it can receive packets. */
export const ROUTER_HEADER = 'x-binnacle-router';

export function identityHeaders(identity: Identity): Record<string, string> {
  const headers: Record<string, string> = {
    'X-Server-From': formatId(identity.memberId),
    'X-Server-Version': identity.serverVersion,
    'X-Min-Cluster-Version': identity.minClusterVersion,
    'X-Etcd-Cluster-ID': formatId(identity.clusterId),
  };
  if (identity.urls.length > 0) headers['X-PeerURLs'] = identity.urls.join(',');
  return headers;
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
  const minimum = headerOf(headers, 'x-min-cluster-version') || local.minClusterVersion;
  if (!isAtLeast(version, local.minClusterVersion) || !isAtLeast(local.serverVersion, minimum)) {
    const detail = `the peer has version "${version}" and requires ${minimum}; this member has ${local.serverVersion}`;
    return { text: 'incompatible version', detail };
  }
  const [theirs, ours] = [headerOf(headers, 'x-etcd-cluster-id'), formatId(local.clusterId)];
  const detail = `the peer belongs to cluster ${theirs}, and this member to ${ours}`;
  return theirs === ours ? undefined : { text: 'cluster ID mismatch', detail };
}

/** Ignores the patch version. False if either version is malformed. */
const isAtLeast = (version: string, minimum: string): boolean => rank(version) >= rank(minimum);

function rank(version: string): number {
  const [, major, minor] = /^(\d{1,6})\.(\d{1,6})\.\d/.exec(version) ?? [];
  return Number(major) * 1_000_000 + Number(minor);
}

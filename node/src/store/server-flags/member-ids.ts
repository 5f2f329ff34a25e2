// Computes member and cluster IDs as etcd does, so that all members of a new cluster derive the
// same ones (etcd: server/etcdserver/api/membership/member.go, cluster.go).
import { createHash } from 'node:crypto';
import type { ClusterId, MemberId } from '../../foundation/base/index.ts';

/**
 * @param nowSeconds set when adding a member to a running cluster, so that a removed member's ID is
 * not reused
 */
export function memberIdOf(
  peerUrls: readonly string[],
  clusterToken: string,
  nowSeconds?: number,
): MemberId {
  const urls = [...peerUrls].sort().join('');
  return firstEightBytes(
    `${urls}${clusterToken}${nowSeconds === undefined ? '' : Math.floor(nowSeconds)}`,
  );
}

export function clusterIdOf(memberIds: readonly MemberId[]): ClusterId {
  const sorted = [...memberIds].sort((a, b) => (a < b ? -1 : 1));
  const bytes = Buffer.alloc(8 * sorted.length);
  sorted.forEach((id, i) => bytes.writeBigUInt64BE(id, 8 * i));
  return firstEightBytes(bytes);
}

function firstEightBytes(input: string | Buffer): bigint {
  return createHash('sha1').update(input).digest().readBigUInt64BE(0);
}

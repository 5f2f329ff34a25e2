// Decodes the request in a log entry. etcd 3.5 and earlier publish member attributes and set the
// cluster version with v2 API requests (etcd 3.6: v2ToV3Request in server/etcdserver/apply_v2.go).
import { latin1FromBytes, parseId, textFromUtf8 } from '../../foundation/base/index.ts';
import { decode } from '../../foundation/wire/index.ts';
import { V2Request } from '../../foundation/wire/gen/etcdserver.ts';
import { InternalRaftRequest, RequestHeader } from '../../foundation/wire/gen/raft-internal.ts';
import { AlarmRequest } from '../../foundation/wire/gen/rpc.ts';
import { memberFromJson } from './member-json.ts';

const ID_TAG = 0x08;
/** Follows the ID in every v2 request. InternalRaftRequest does not use this field. */
const METHOD_TAG = 0x12;
const ATTRIBUTES_PATH = /^\/0\/members\/([0-9a-f]{1,16})\/attributes$/;

export interface V2Operation extends Omit<V2Request, 'method' | 'path'> {
  readonly method: string;
  readonly path: string;
}

/**
 * A v2 request is translated to its v3 equivalent. If it has none, it becomes a request without
 * effect.
 * @throws DecodeError
 */
export function entryRequest(data: Uint8Array): InternalRaftRequest {
  const v2 = v2RequestIn(data);
  if (v2 === undefined) return decode(InternalRaftRequest, data);
  return InternalRaftRequest.create({
    header: RequestHeader.create({ id: v2.id }),
    ...successorOf(v2),
  });
}

/**
 * Undefined for any other request.
 * @throws DecodeError
 */
export function v2RequestIn(data: Uint8Array): V2Operation | undefined {
  if (data[0] !== ID_TAG) return undefined;
  let at = 1;
  while ((data[at] ?? 0) >= 0x80) at++;
  if (data[at + 1] !== METHOD_TAG) return undefined;
  const request = decode(V2Request, data);
  const path = textFromUtf8(request.path) ?? latin1FromBytes(request.path);
  return { ...request, method: latin1FromBytes(request.method), path };
}

function successorOf({ method, path, val }: V2Operation): Partial<InternalRaftRequest> {
  const value = textFromUtf8(val) ?? '';
  if (method === 'PUT' && path === '/0/version') return { clusterVersionSet: { ver: value } };
  const memberId = parseId(ATTRIBUTES_PATH.exec(path)?.[1] ?? '');
  if (method !== 'PUT' || memberId === undefined) return { alarm: AlarmRequest.create() };
  const { name, clientUrls } = memberFromJson(value);
  return {
    clusterMemberAttrSet: { memberId, memberAttributes: { name, clientUrls: [...clientUrls] } },
  };
}

// Generated from proto/etcdserver.proto by proto/generate.ts. Do not edit.
import { EMPTY_BYTES } from '../../base/text.ts';
import type { Codec } from '../codec.ts';
import { bigVarintSize, delimitedSize, varintSize } from '../writer.ts';

export interface Metadata {
  nodeId: bigint;
  clusterId: bigint;
}

export const Metadata: Codec<Metadata> = {
  name: 'etcdserverpb.Metadata',
  create(init) {
    const m: Metadata = { nodeId: 0n, clusterId: 0n };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    n += 1 + bigVarintSize(m.nodeId);
    n += 1 + bigVarintSize(m.clusterId);
    return n;
  },
  write(m, w) {
    {
      w.varint(8);
      w.bigVarint(m.nodeId);
    }
    {
      w.varint(16);
      w.bigVarint(m.clusterId);
    }
  },
  read(r, end) {
    let nodeId_: bigint = 0n;
    let clusterId_: bigint = 0n;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          nodeId_ = r.uint64Big();
          break;
        case 16:
          clusterId_ = r.uint64Big();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { nodeId: nodeId_, clusterId: clusterId_ };
  },
};

export interface V2Request {
  id: bigint;
  method: Uint8Array;
  path: Uint8Array;
  val: Uint8Array;
  dir: boolean;
  prevValue: Uint8Array;
  prevIndex: number;
  recursive: boolean;
}

export const V2Request: Codec<V2Request> = {
  name: 'etcdserverpb.V2Request',
  create(init) {
    const m: V2Request = { id: 0n, method: EMPTY_BYTES, path: EMPTY_BYTES, val: EMPTY_BYTES, dir: false, prevValue: EMPTY_BYTES, prevIndex: 0, recursive: false };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    n += 1 + bigVarintSize(m.id);
    if (m.method.length !== 0) n += 1 + delimitedSize(m.method.length);
    if (m.path.length !== 0) n += 1 + delimitedSize(m.path.length);
    if (m.val.length !== 0) n += 1 + delimitedSize(m.val.length);
    n += 1 + 1;
    if (m.prevValue.length !== 0) n += 1 + delimitedSize(m.prevValue.length);
    n += 1 + varintSize(m.prevIndex);
    n += 1 + 1;
    return n;
  },
  write(m, w) {
    {
      w.varint(8);
      w.bigVarint(m.id);
    }
    if (m.method.length !== 0) {
      w.varint(18);
      w.bytesField(m.method);
    }
    if (m.path.length !== 0) {
      w.varint(26);
      w.bytesField(m.path);
    }
    if (m.val.length !== 0) {
      w.varint(34);
      w.bytesField(m.val);
    }
    {
      w.varint(40);
      w.bool(m.dir);
    }
    if (m.prevValue.length !== 0) {
      w.varint(50);
      w.bytesField(m.prevValue);
    }
    {
      w.varint(56);
      w.varint(m.prevIndex);
    }
    {
      w.varint(96);
      w.bool(m.recursive);
    }
  },
  read(r, end) {
    let id_: bigint = 0n;
    let method_: Uint8Array = EMPTY_BYTES;
    let path_: Uint8Array = EMPTY_BYTES;
    let val_: Uint8Array = EMPTY_BYTES;
    let dir_: boolean = false;
    let prevValue_: Uint8Array = EMPTY_BYTES;
    let prevIndex_: number = 0;
    let recursive_: boolean = false;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          id_ = r.uint64Big();
          break;
        case 18:
          method_ = r.view();
          break;
        case 26:
          path_ = r.view();
          break;
        case 34:
          val_ = r.view();
          break;
        case 40:
          dir_ = r.bool();
          break;
        case 50:
          prevValue_ = r.view();
          break;
        case 56:
          prevIndex_ = r.uint64();
          break;
        case 96:
          recursive_ = r.bool();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { id: id_, method: method_, path: path_, val: val_, dir: dir_, prevValue: prevValue_, prevIndex: prevIndex_, recursive: recursive_ };
  },
};


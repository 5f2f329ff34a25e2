// Generated from proto/migration.proto by proto/generate.ts. Do not edit.
import type { Codec, Method } from '../codec.ts';
import { bigVarintSize, delimitedSize, stringSize } from '../writer.ts';
import { ResponseHeader } from './rpc.ts';

export interface MigrationRequest {
}

export const MigrationRequest: Codec<MigrationRequest> = {
  name: 'binnacle.MigrationRequest',
  create(init) {
    const m: MigrationRequest = {  };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(_m) {
    let n = 0;
    return n;
  },
  write(_m, _w) {
  },
  read(r, end) {
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return {  };
  },
};

export interface MigrationResponse {
  header: ResponseHeader | undefined;
  clusterVersion: string;
  finalVersion: string;
  downgradeVersion: string;
  members: MigrationMember[];
}

export const MigrationResponse: Codec<MigrationResponse> = {
  name: 'binnacle.MigrationResponse',
  create(init) {
    const m: MigrationResponse = { header: undefined, clusterVersion: '', finalVersion: '', downgradeVersion: '', members: [] };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.header !== undefined) n += 1 + delimitedSize(ResponseHeader.sizeOf(m.header));
    if (m.clusterVersion !== '') n += 1 + stringSize(m.clusterVersion);
    if (m.finalVersion !== '') n += 1 + stringSize(m.finalVersion);
    if (m.downgradeVersion !== '') n += 1 + stringSize(m.downgradeVersion);
    for (const v of m.members) n += 1 + delimitedSize(MigrationMember.sizeOf(v));
    return n;
  },
  write(m, w) {
    if (m.header !== undefined) {
      w.varint(10);
      w.varint(ResponseHeader.sizeOf(m.header));
      ResponseHeader.write(m.header, w);
    }
    if (m.clusterVersion !== '') {
      w.varint(18);
      w.string(m.clusterVersion);
    }
    if (m.finalVersion !== '') {
      w.varint(26);
      w.string(m.finalVersion);
    }
    if (m.downgradeVersion !== '') {
      w.varint(34);
      w.string(m.downgradeVersion);
    }
    for (const v of m.members) {
      w.varint(42);
      w.varint(MigrationMember.sizeOf(v));
      MigrationMember.write(v, w);
    }
  },
  read(r, end) {
    let header_: ResponseHeader | undefined = undefined;
    let clusterVersion_: string = '';
    let finalVersion_: string = '';
    let downgradeVersion_: string = '';
    const members_: MigrationMember[] = [];
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          header_ = ResponseHeader.read(r, last, header_);
          break;
        }
        case 18:
          clusterVersion_ = r.string();
          break;
        case 26:
          finalVersion_ = r.string();
          break;
        case 34:
          downgradeVersion_ = r.string();
          break;
        case 42: {
          const last = r.end();
          members_.push(MigrationMember.read(r, last));
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { header: header_, clusterVersion: clusterVersion_, finalVersion: finalVersion_, downgradeVersion: downgradeVersion_, members: members_ };
  },
};

export interface MigrationMember {
  id: bigint;
  name: string;
  version: string;
  keepsClusterVersion: boolean;
  peerUrls: string[];
}

export const MigrationMember: Codec<MigrationMember> = {
  name: 'binnacle.MigrationMember',
  create(init) {
    const m: MigrationMember = { id: 0n, name: '', version: '', keepsClusterVersion: false, peerUrls: [] };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.id !== 0n) n += 1 + bigVarintSize(m.id);
    if (m.name !== '') n += 1 + stringSize(m.name);
    if (m.version !== '') n += 1 + stringSize(m.version);
    if (m.keepsClusterVersion !== false) n += 1 + 1;
    for (const v of m.peerUrls) n += 1 + stringSize(v);
    return n;
  },
  write(m, w) {
    if (m.id !== 0n) {
      w.varint(8);
      w.bigVarint(m.id);
    }
    if (m.name !== '') {
      w.varint(18);
      w.string(m.name);
    }
    if (m.version !== '') {
      w.varint(26);
      w.string(m.version);
    }
    if (m.keepsClusterVersion !== false) {
      w.varint(32);
      w.bool(m.keepsClusterVersion);
    }
    for (const v of m.peerUrls) {
      w.varint(42);
      w.string(v);
    }
  },
  read(r, end) {
    let id_: bigint = 0n;
    let name_: string = '';
    let version_: string = '';
    let keepsClusterVersion_: boolean = false;
    const peerUrls_: string[] = [];
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          id_ = r.uint64Big();
          break;
        case 18:
          name_ = r.string();
          break;
        case 26:
          version_ = r.string();
          break;
        case 32:
          keepsClusterVersion_ = r.bool();
          break;
        case 42:
          peerUrls_.push(r.string());
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { id: id_, name: name_, version: version_, keepsClusterVersion: keepsClusterVersion_, peerUrls: peerUrls_ };
  },
};

export const MigrationService = {
  status: {
    path: '/binnacle.Migration/Status',
    kind: 'unary',
    request: MigrationRequest,
    response: MigrationResponse,
  } satisfies Method<MigrationRequest, MigrationResponse>,
  finalize: {
    path: '/binnacle.Migration/Finalize',
    kind: 'unary',
    request: MigrationRequest,
    response: MigrationResponse,
  } satisfies Method<MigrationRequest, MigrationResponse>,
};


// Generated from proto/archive.proto by proto/generate.ts. Do not edit.
import type { Codec, Method } from '../codec.ts';
import { delimitedSize, stringSize, varintSize } from '../writer.ts';
import { Role, User } from './auth.ts';
import { Entry } from './raft.ts';
import { ResponseHeader } from './rpc.ts';

export interface ReadLogRequest {
  fromIndex: number;
  maxBytes: number;
}

export const ReadLogRequest: Codec<ReadLogRequest> = {
  name: 'binnacle.ReadLogRequest',
  create(init) {
    const m: ReadLogRequest = { fromIndex: 0, maxBytes: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.fromIndex !== 0) n += 1 + varintSize(m.fromIndex);
    if (m.maxBytes !== 0) n += 1 + varintSize(m.maxBytes);
    return n;
  },
  write(m, w) {
    if (m.fromIndex !== 0) {
      w.varint(8);
      w.varint(m.fromIndex);
    }
    if (m.maxBytes !== 0) {
      w.varint(16);
      w.varint(m.maxBytes);
    }
  },
  read(r, end) {
    let fromIndex_: number = 0;
    let maxBytes_: number = 0;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          fromIndex_ = r.uint64();
          break;
        case 16:
          maxBytes_ = r.uint64();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { fromIndex: fromIndex_, maxBytes: maxBytes_ };
  },
};

export interface ReadLogResponse {
  header: ResponseHeader | undefined;
  entries: Entry[];
  appliedIndex: number;
  isLeader: boolean;
}

export const ReadLogResponse: Codec<ReadLogResponse> = {
  name: 'binnacle.ReadLogResponse',
  create(init) {
    const m: ReadLogResponse = { header: undefined, entries: [], appliedIndex: 0, isLeader: false };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.header !== undefined) n += 1 + delimitedSize(ResponseHeader.sizeOf(m.header));
    for (const v of m.entries) n += 1 + delimitedSize(Entry.sizeOf(v));
    if (m.appliedIndex !== 0) n += 1 + varintSize(m.appliedIndex);
    if (m.isLeader !== false) n += 1 + 1;
    return n;
  },
  write(m, w) {
    if (m.header !== undefined) {
      w.varint(10);
      w.varint(ResponseHeader.sizeOf(m.header));
      ResponseHeader.write(m.header, w);
    }
    for (const v of m.entries) {
      w.varint(18);
      w.varint(Entry.sizeOf(v));
      Entry.write(v, w);
    }
    if (m.appliedIndex !== 0) {
      w.varint(24);
      w.varint(m.appliedIndex);
    }
    if (m.isLeader !== false) {
      w.varint(32);
      w.bool(m.isLeader);
    }
  },
  read(r, end) {
    let header_: ResponseHeader | undefined = undefined;
    const entries_: Entry[] = [];
    let appliedIndex_: number = 0;
    let isLeader_: boolean = false;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          header_ = ResponseHeader.read(r, last, header_);
          break;
        }
        case 18: {
          const last = r.end();
          entries_.push(Entry.read(r, last));
          break;
        }
        case 24:
          appliedIndex_ = r.uint64();
          break;
        case 32:
          isLeader_ = r.bool();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { header: header_, entries: entries_, appliedIndex: appliedIndex_, isLeader: isLeader_ };
  },
};

export interface ArchiveReportRequest {
  timeline: string;
  archivedIndex: number;
  archivedMs: number;
  holdMs: number;
  error: string;
  wantsTimestamp: boolean;
}

export const ArchiveReportRequest: Codec<ArchiveReportRequest> = {
  name: 'binnacle.ArchiveReportRequest',
  create(init) {
    const m: ArchiveReportRequest = { timeline: '', archivedIndex: 0, archivedMs: 0, holdMs: 0, error: '', wantsTimestamp: false };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.timeline !== '') n += 1 + stringSize(m.timeline);
    if (m.archivedIndex !== 0) n += 1 + varintSize(m.archivedIndex);
    if (m.archivedMs !== 0) n += 1 + varintSize(m.archivedMs);
    if (m.holdMs !== 0) n += 1 + varintSize(m.holdMs);
    if (m.error !== '') n += 1 + stringSize(m.error);
    if (m.wantsTimestamp !== false) n += 1 + 1;
    return n;
  },
  write(m, w) {
    if (m.timeline !== '') {
      w.varint(10);
      w.string(m.timeline);
    }
    if (m.archivedIndex !== 0) {
      w.varint(16);
      w.varint(m.archivedIndex);
    }
    if (m.archivedMs !== 0) {
      w.varint(24);
      w.varint(m.archivedMs);
    }
    if (m.holdMs !== 0) {
      w.varint(32);
      w.varint(m.holdMs);
    }
    if (m.error !== '') {
      w.varint(42);
      w.string(m.error);
    }
    if (m.wantsTimestamp !== false) {
      w.varint(48);
      w.bool(m.wantsTimestamp);
    }
  },
  read(r, end) {
    let timeline_: string = '';
    let archivedIndex_: number = 0;
    let archivedMs_: number = 0;
    let holdMs_: number = 0;
    let error_: string = '';
    let wantsTimestamp_: boolean = false;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10:
          timeline_ = r.string();
          break;
        case 16:
          archivedIndex_ = r.uint64();
          break;
        case 24:
          archivedMs_ = r.uint64();
          break;
        case 32:
          holdMs_ = r.uint64();
          break;
        case 42:
          error_ = r.string();
          break;
        case 48:
          wantsTimestamp_ = r.bool();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { timeline: timeline_, archivedIndex: archivedIndex_, archivedMs: archivedMs_, holdMs: holdMs_, error: error_, wantsTimestamp: wantsTimestamp_ };
  },
};

export interface ArchiveReportResponse {
  header: ResponseHeader | undefined;
  timestamp: Entry | undefined;
  previousTimeline: string;
}

export const ArchiveReportResponse: Codec<ArchiveReportResponse> = {
  name: 'binnacle.ArchiveReportResponse',
  create(init) {
    const m: ArchiveReportResponse = { header: undefined, timestamp: undefined, previousTimeline: '' };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.header !== undefined) n += 1 + delimitedSize(ResponseHeader.sizeOf(m.header));
    if (m.timestamp !== undefined) n += 1 + delimitedSize(Entry.sizeOf(m.timestamp));
    if (m.previousTimeline !== '') n += 1 + stringSize(m.previousTimeline);
    return n;
  },
  write(m, w) {
    if (m.header !== undefined) {
      w.varint(10);
      w.varint(ResponseHeader.sizeOf(m.header));
      ResponseHeader.write(m.header, w);
    }
    if (m.timestamp !== undefined) {
      w.varint(18);
      w.varint(Entry.sizeOf(m.timestamp));
      Entry.write(m.timestamp, w);
    }
    if (m.previousTimeline !== '') {
      w.varint(26);
      w.string(m.previousTimeline);
    }
  },
  read(r, end) {
    let header_: ResponseHeader | undefined = undefined;
    let timestamp_: Entry | undefined = undefined;
    let previousTimeline_: string = '';
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          header_ = ResponseHeader.read(r, last, header_);
          break;
        }
        case 18: {
          const last = r.end();
          timestamp_ = Entry.read(r, last, timestamp_);
          break;
        }
        case 26:
          previousTimeline_ = r.string();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { header: header_, timestamp: timestamp_, previousTimeline: previousTimeline_ };
  },
};

export interface ArchiveStatusRequest {
}

export const ArchiveStatusRequest: Codec<ArchiveStatusRequest> = {
  name: 'binnacle.ArchiveStatusRequest',
  create(init) {
    const m: ArchiveStatusRequest = {  };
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

export interface ArchiveStatusResponse {
  header: ResponseHeader | undefined;
  timeline: string;
  isExpired: boolean;
  archivedIndex: number;
  archivedMs: number;
  lagMs: number;
  sinceReportMs: number;
  retainedBytes: number;
  error: string;
}

export const ArchiveStatusResponse: Codec<ArchiveStatusResponse> = {
  name: 'binnacle.ArchiveStatusResponse',
  create(init) {
    const m: ArchiveStatusResponse = { header: undefined, timeline: '', isExpired: false, archivedIndex: 0, archivedMs: 0, lagMs: 0, sinceReportMs: 0, retainedBytes: 0, error: '' };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.header !== undefined) n += 1 + delimitedSize(ResponseHeader.sizeOf(m.header));
    if (m.timeline !== '') n += 1 + stringSize(m.timeline);
    if (m.isExpired !== false) n += 1 + 1;
    if (m.archivedIndex !== 0) n += 1 + varintSize(m.archivedIndex);
    if (m.archivedMs !== 0) n += 1 + varintSize(m.archivedMs);
    if (m.lagMs !== 0) n += 1 + varintSize(m.lagMs);
    if (m.sinceReportMs !== 0) n += 1 + varintSize(m.sinceReportMs);
    if (m.retainedBytes !== 0) n += 1 + varintSize(m.retainedBytes);
    if (m.error !== '') n += 1 + stringSize(m.error);
    return n;
  },
  write(m, w) {
    if (m.header !== undefined) {
      w.varint(10);
      w.varint(ResponseHeader.sizeOf(m.header));
      ResponseHeader.write(m.header, w);
    }
    if (m.timeline !== '') {
      w.varint(18);
      w.string(m.timeline);
    }
    if (m.isExpired !== false) {
      w.varint(24);
      w.bool(m.isExpired);
    }
    if (m.archivedIndex !== 0) {
      w.varint(32);
      w.varint(m.archivedIndex);
    }
    if (m.archivedMs !== 0) {
      w.varint(40);
      w.varint(m.archivedMs);
    }
    if (m.lagMs !== 0) {
      w.varint(48);
      w.varint(m.lagMs);
    }
    if (m.sinceReportMs !== 0) {
      w.varint(56);
      w.varint(m.sinceReportMs);
    }
    if (m.retainedBytes !== 0) {
      w.varint(64);
      w.varint(m.retainedBytes);
    }
    if (m.error !== '') {
      w.varint(74);
      w.string(m.error);
    }
  },
  read(r, end) {
    let header_: ResponseHeader | undefined = undefined;
    let timeline_: string = '';
    let isExpired_: boolean = false;
    let archivedIndex_: number = 0;
    let archivedMs_: number = 0;
    let lagMs_: number = 0;
    let sinceReportMs_: number = 0;
    let retainedBytes_: number = 0;
    let error_: string = '';
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          header_ = ResponseHeader.read(r, last, header_);
          break;
        }
        case 18:
          timeline_ = r.string();
          break;
        case 24:
          isExpired_ = r.bool();
          break;
        case 32:
          archivedIndex_ = r.uint64();
          break;
        case 40:
          archivedMs_ = r.uint64();
          break;
        case 48:
          lagMs_ = r.uint64();
          break;
        case 56:
          sinceReportMs_ = r.uint64();
          break;
        case 64:
          retainedBytes_ = r.uint64();
          break;
        case 74:
          error_ = r.string();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { header: header_, timeline: timeline_, isExpired: isExpired_, archivedIndex: archivedIndex_, archivedMs: archivedMs_, lagMs: lagMs_, sinceReportMs: sinceReportMs_, retainedBytes: retainedBytes_, error: error_ };
  },
};

export interface OriginRequest {
}

export const OriginRequest: Codec<OriginRequest> = {
  ...ArchiveStatusRequest,
  name: 'binnacle.OriginRequest',
};

export interface OriginResponse {
  header: ResponseHeader | undefined;
  formerMembers: string[];
  isAuthEnabled: boolean;
  steppedDownFor: string;
  promotion: string;
  installation: string;
  stepDown: string;
}

export const OriginResponse: Codec<OriginResponse> = {
  name: 'binnacle.OriginResponse',
  create(init) {
    const m: OriginResponse = { header: undefined, formerMembers: [], isAuthEnabled: false, steppedDownFor: '', promotion: '', installation: '', stepDown: '' };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.header !== undefined) n += 1 + delimitedSize(ResponseHeader.sizeOf(m.header));
    for (const v of m.formerMembers) n += 1 + stringSize(v);
    if (m.isAuthEnabled !== false) n += 1 + 1;
    if (m.steppedDownFor !== '') n += 1 + stringSize(m.steppedDownFor);
    if (m.promotion !== '') n += 1 + stringSize(m.promotion);
    if (m.installation !== '') n += 1 + stringSize(m.installation);
    if (m.stepDown !== '') n += 1 + stringSize(m.stepDown);
    return n;
  },
  write(m, w) {
    if (m.header !== undefined) {
      w.varint(10);
      w.varint(ResponseHeader.sizeOf(m.header));
      ResponseHeader.write(m.header, w);
    }
    for (const v of m.formerMembers) {
      w.varint(18);
      w.string(v);
    }
    if (m.isAuthEnabled !== false) {
      w.varint(24);
      w.bool(m.isAuthEnabled);
    }
    if (m.steppedDownFor !== '') {
      w.varint(34);
      w.string(m.steppedDownFor);
    }
    if (m.promotion !== '') {
      w.varint(42);
      w.string(m.promotion);
    }
    if (m.installation !== '') {
      w.varint(50);
      w.string(m.installation);
    }
    if (m.stepDown !== '') {
      w.varint(58);
      w.string(m.stepDown);
    }
  },
  read(r, end) {
    let header_: ResponseHeader | undefined = undefined;
    const formerMembers_: string[] = [];
    let isAuthEnabled_: boolean = false;
    let steppedDownFor_: string = '';
    let promotion_: string = '';
    let installation_: string = '';
    let stepDown_: string = '';
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          header_ = ResponseHeader.read(r, last, header_);
          break;
        }
        case 18:
          formerMembers_.push(r.string());
          break;
        case 24:
          isAuthEnabled_ = r.bool();
          break;
        case 34:
          steppedDownFor_ = r.string();
          break;
        case 42:
          promotion_ = r.string();
          break;
        case 50:
          installation_ = r.string();
          break;
        case 58:
          stepDown_ = r.string();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { header: header_, formerMembers: formerMembers_, isAuthEnabled: isAuthEnabled_, steppedDownFor: steppedDownFor_, promotion: promotion_, installation: installation_, stepDown: stepDown_ };
  },
};

export interface StepDownRequest {
  successor: string;
  isSuperseded: boolean;
  successorId: string;
}

export const StepDownRequest: Codec<StepDownRequest> = {
  name: 'binnacle.StepDownRequest',
  create(init) {
    const m: StepDownRequest = { successor: '', isSuperseded: false, successorId: '' };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.successor !== '') n += 1 + stringSize(m.successor);
    if (m.isSuperseded !== false) n += 1 + 1;
    if (m.successorId !== '') n += 1 + stringSize(m.successorId);
    return n;
  },
  write(m, w) {
    if (m.successor !== '') {
      w.varint(10);
      w.string(m.successor);
    }
    if (m.isSuperseded !== false) {
      w.varint(16);
      w.bool(m.isSuperseded);
    }
    if (m.successorId !== '') {
      w.varint(26);
      w.string(m.successorId);
    }
  },
  read(r, end) {
    let successor_: string = '';
    let isSuperseded_: boolean = false;
    let successorId_: string = '';
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10:
          successor_ = r.string();
          break;
        case 16:
          isSuperseded_ = r.bool();
          break;
        case 26:
          successorId_ = r.string();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { successor: successor_, isSuperseded: isSuperseded_, successorId: successorId_ };
  },
};

export interface StepDownResponse {
  header: ResponseHeader | undefined;
}

export const StepDownResponse: Codec<StepDownResponse> = {
  name: 'binnacle.StepDownResponse',
  create(init) {
    const m: StepDownResponse = { header: undefined };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.header !== undefined) n += 1 + delimitedSize(ResponseHeader.sizeOf(m.header));
    return n;
  },
  write(m, w) {
    if (m.header !== undefined) {
      w.varint(10);
      w.varint(ResponseHeader.sizeOf(m.header));
      ResponseHeader.write(m.header, w);
    }
  },
  read(r, end) {
    let header_: ResponseHeader | undefined = undefined;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          header_ = ResponseHeader.read(r, last, header_);
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { header: header_ };
  },
};

export interface Accounts {
  isEnabled: boolean;
  revision: number;
  users: User[];
  roles: Role[];
}

export const Accounts: Codec<Accounts> = {
  name: 'binnacle.Accounts',
  create(init) {
    const m: Accounts = { isEnabled: false, revision: 0, users: [], roles: [] };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.isEnabled !== false) n += 1 + 1;
    if (m.revision !== 0) n += 1 + varintSize(m.revision);
    for (const v of m.users) n += 1 + delimitedSize(User.sizeOf(v));
    for (const v of m.roles) n += 1 + delimitedSize(Role.sizeOf(v));
    return n;
  },
  write(m, w) {
    if (m.isEnabled !== false) {
      w.varint(8);
      w.bool(m.isEnabled);
    }
    if (m.revision !== 0) {
      w.varint(16);
      w.varint(m.revision);
    }
    for (const v of m.users) {
      w.varint(26);
      w.varint(User.sizeOf(v));
      User.write(v, w);
    }
    for (const v of m.roles) {
      w.varint(34);
      w.varint(Role.sizeOf(v));
      Role.write(v, w);
    }
  },
  read(r, end) {
    let isEnabled_: boolean = false;
    let revision_: number = 0;
    const users_: User[] = [];
    const roles_: Role[] = [];
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          isEnabled_ = r.bool();
          break;
        case 16:
          revision_ = r.uint64();
          break;
        case 26: {
          const last = r.end();
          users_.push(User.read(r, last));
          break;
        }
        case 34: {
          const last = r.end();
          roles_.push(Role.read(r, last));
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { isEnabled: isEnabled_, revision: revision_, users: users_, roles: roles_ };
  },
};

export const ArchiveService = {
  readLog: {
    path: '/binnacle.Archive/ReadLog',
    kind: 'unary',
    request: ReadLogRequest,
    response: ReadLogResponse,
  } satisfies Method<ReadLogRequest, ReadLogResponse>,
  report: {
    path: '/binnacle.Archive/Report',
    kind: 'unary',
    request: ArchiveReportRequest,
    response: ArchiveReportResponse,
  } satisfies Method<ArchiveReportRequest, ArchiveReportResponse>,
  status: {
    path: '/binnacle.Archive/Status',
    kind: 'unary',
    request: ArchiveStatusRequest,
    response: ArchiveStatusResponse,
  } satisfies Method<ArchiveStatusRequest, ArchiveStatusResponse>,
  origin: {
    path: '/binnacle.Archive/Origin',
    kind: 'unary',
    request: OriginRequest,
    response: OriginResponse,
  } satisfies Method<OriginRequest, OriginResponse>,
  stepDown: {
    path: '/binnacle.Archive/StepDown',
    kind: 'unary',
    request: StepDownRequest,
    response: StepDownResponse,
  } satisfies Method<StepDownRequest, StepDownResponse>,
};


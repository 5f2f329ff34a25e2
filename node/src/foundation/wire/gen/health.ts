// Generated from proto/health.proto by proto/generate.ts. Do not edit.
import type { Codec, Method } from '../codec.ts';
import { delimitedSize, stringSize, varintSize } from '../writer.ts';

export interface HealthCheckRequest {
  service: string;
}

export const HealthCheckRequest: Codec<HealthCheckRequest> = {
  name: 'grpc.health.v1.HealthCheckRequest',
  create(init) {
    const m: HealthCheckRequest = { service: '' };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.service !== '') n += 1 + stringSize(m.service);
    return n;
  },
  write(m, w) {
    if (m.service !== '') {
      w.varint(10);
      w.string(m.service);
    }
  },
  read(r, end) {
    let service_: string = '';
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10:
          service_ = r.string();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { service: service_ };
  },
};

export const ServingStatus = {
  UNKNOWN: 0,
  SERVING: 1,
  NOT_SERVING: 2,
  SERVICE_UNKNOWN: 3,
} as const;

export interface HealthCheckResponse {
  status: number;
}

export const HealthCheckResponse: Codec<HealthCheckResponse> = {
  name: 'grpc.health.v1.HealthCheckResponse',
  create(init) {
    const m: HealthCheckResponse = { status: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.status !== 0) n += 1 + varintSize(m.status);
    return n;
  },
  write(m, w) {
    if (m.status !== 0) {
      w.varint(8);
      w.varint(m.status);
    }
  },
  read(r, end, before) {
    let status_: number = 0;
    if (before !== undefined) {
      status_ = before.status;
    }
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          status_ = r.int32();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { status: status_ };
  },
};

export interface HealthListRequest {
}

export const HealthListRequest: Codec<HealthListRequest> = {
  name: 'grpc.health.v1.HealthListRequest',
  create(init) {
    const m: HealthListRequest = {  };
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

export interface StatusesEntry {
  key: string;
  value: HealthCheckResponse | undefined;
}

export const StatusesEntry: Codec<StatusesEntry> = {
  name: 'grpc.health.v1.HealthListResponse.StatusesEntry',
  create(init) {
    const m: StatusesEntry = { key: '', value: undefined };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.key !== '') n += 1 + stringSize(m.key);
    if (m.value !== undefined) n += 1 + delimitedSize(HealthCheckResponse.sizeOf(m.value));
    return n;
  },
  write(m, w) {
    if (m.key !== '') {
      w.varint(10);
      w.string(m.key);
    }
    if (m.value !== undefined) {
      w.varint(18);
      w.varint(HealthCheckResponse.sizeOf(m.value));
      HealthCheckResponse.write(m.value, w);
    }
  },
  read(r, end) {
    let key_: string = '';
    let value_: HealthCheckResponse | undefined = undefined;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10:
          key_ = r.string();
          break;
        case 18: {
          const last = r.end();
          value_ = HealthCheckResponse.read(r, last, value_);
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { key: key_, value: value_ };
  },
};

export interface HealthListResponse {
  statuses: StatusesEntry[];
}

export const HealthListResponse: Codec<HealthListResponse> = {
  name: 'grpc.health.v1.HealthListResponse',
  create(init) {
    const m: HealthListResponse = { statuses: [] };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    for (const v of m.statuses) n += 1 + delimitedSize(StatusesEntry.sizeOf(v));
    return n;
  },
  write(m, w) {
    for (const v of m.statuses) {
      w.varint(10);
      w.varint(StatusesEntry.sizeOf(v));
      StatusesEntry.write(v, w);
    }
  },
  read(r, end) {
    const statuses_: StatusesEntry[] = [];
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          statuses_.push(StatusesEntry.read(r, last));
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { statuses: statuses_ };
  },
};

export const HealthService = {
  check: {
    path: '/grpc.health.v1.Health/Check',
    kind: 'unary',
    request: HealthCheckRequest,
    response: HealthCheckResponse,
  } satisfies Method<HealthCheckRequest, HealthCheckResponse>,
  list: {
    path: '/grpc.health.v1.Health/List',
    kind: 'unary',
    request: HealthListRequest,
    response: HealthListResponse,
  } satisfies Method<HealthListRequest, HealthListResponse>,
  watch: {
    path: '/grpc.health.v1.Health/Watch',
    kind: 'serverStream',
    request: HealthCheckRequest,
    response: HealthCheckResponse,
  } satisfies Method<HealthCheckRequest, HealthCheckResponse>,
};


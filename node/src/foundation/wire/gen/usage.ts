// Generated from proto/usage.proto by proto/generate.ts. Do not edit.
import { EMPTY_BYTES } from '../../base/text.ts';
import type { Codec, Method } from '../codec.ts';
import { delimitedSize, stringSize, varintSize } from '../writer.ts';
import { ResponseHeader } from './rpc.ts';

export interface UsageRequest {
  limit: number;
}

export const UsageRequest: Codec<UsageRequest> = {
  name: 'binnacle.UsageRequest',
  create(init) {
    const m: UsageRequest = { limit: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.limit !== 0) n += 1 + varintSize(m.limit);
    return n;
  },
  write(m, w) {
    if (m.limit !== 0) {
      w.varint(8);
      w.varint(m.limit);
    }
  },
  read(r, end) {
    let limit_: number = 0;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 8:
          limit_ = r.uint32();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { limit: limit_ };
  },
};

export interface PrefixUse {
  prefix: Uint8Array;
  keys: number;
  liveBytes: number;
  historyBytes: number;
  writes: number;
  reads: number;
  watchers: number;
  events: number;
  leaseRenewals: number;
}

export const PrefixUse: Codec<PrefixUse> = {
  name: 'binnacle.PrefixUse',
  create(init) {
    const m: PrefixUse = { prefix: EMPTY_BYTES, keys: 0, liveBytes: 0, historyBytes: 0, writes: 0, reads: 0, watchers: 0, events: 0, leaseRenewals: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.prefix.length !== 0) n += 1 + delimitedSize(m.prefix.length);
    if (m.keys !== 0) n += 1 + varintSize(m.keys);
    if (m.liveBytes !== 0) n += 1 + varintSize(m.liveBytes);
    if (m.historyBytes !== 0) n += 1 + varintSize(m.historyBytes);
    if (m.writes !== 0) n += 1 + varintSize(m.writes);
    if (m.reads !== 0) n += 1 + varintSize(m.reads);
    if (m.watchers !== 0) n += 1 + varintSize(m.watchers);
    if (m.events !== 0) n += 1 + varintSize(m.events);
    if (m.leaseRenewals !== 0) n += 1 + varintSize(m.leaseRenewals);
    return n;
  },
  write(m, w) {
    if (m.prefix.length !== 0) {
      w.varint(10);
      w.bytesField(m.prefix);
    }
    if (m.keys !== 0) {
      w.varint(16);
      w.varint(m.keys);
    }
    if (m.liveBytes !== 0) {
      w.varint(24);
      w.varint(m.liveBytes);
    }
    if (m.historyBytes !== 0) {
      w.varint(32);
      w.varint(m.historyBytes);
    }
    if (m.writes !== 0) {
      w.varint(40);
      w.varint(m.writes);
    }
    if (m.reads !== 0) {
      w.varint(48);
      w.varint(m.reads);
    }
    if (m.watchers !== 0) {
      w.varint(56);
      w.varint(m.watchers);
    }
    if (m.events !== 0) {
      w.varint(64);
      w.varint(m.events);
    }
    if (m.leaseRenewals !== 0) {
      w.varint(72);
      w.varint(m.leaseRenewals);
    }
  },
  read(r, end, before) {
    let prefix_: Uint8Array = EMPTY_BYTES;
    let keys_: number = 0;
    let liveBytes_: number = 0;
    let historyBytes_: number = 0;
    let writes_: number = 0;
    let reads_: number = 0;
    let watchers_: number = 0;
    let events_: number = 0;
    let leaseRenewals_: number = 0;
    if (before !== undefined) {
      prefix_ = before.prefix;
      keys_ = before.keys;
      liveBytes_ = before.liveBytes;
      historyBytes_ = before.historyBytes;
      writes_ = before.writes;
      reads_ = before.reads;
      watchers_ = before.watchers;
      events_ = before.events;
      leaseRenewals_ = before.leaseRenewals;
    }
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10:
          prefix_ = r.view();
          break;
        case 16:
          keys_ = r.uint64();
          break;
        case 24:
          liveBytes_ = r.uint64();
          break;
        case 32:
          historyBytes_ = r.uint64();
          break;
        case 40:
          writes_ = r.uint64();
          break;
        case 48:
          reads_ = r.uint64();
          break;
        case 56:
          watchers_ = r.uint64();
          break;
        case 64:
          events_ = r.uint64();
          break;
        case 72:
          leaseRenewals_ = r.uint64();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { prefix: prefix_, keys: keys_, liveBytes: liveBytes_, historyBytes: historyBytes_, writes: writes_, reads: reads_, watchers: watchers_, events: events_, leaseRenewals: leaseRenewals_ };
  },
};

export interface ClientUse {
  user: string;
  certificate: string;
  address: string;
  requests: number;
  receivedBytes: number;
  sentBytes: number;
  cpuMicros: number;
  heldBytes: number;
  watchers: number;
}

export const ClientUse: Codec<ClientUse> = {
  name: 'binnacle.ClientUse',
  create(init) {
    const m: ClientUse = { user: '', certificate: '', address: '', requests: 0, receivedBytes: 0, sentBytes: 0, cpuMicros: 0, heldBytes: 0, watchers: 0 };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.user !== '') n += 1 + stringSize(m.user);
    if (m.certificate !== '') n += 1 + stringSize(m.certificate);
    if (m.address !== '') n += 1 + stringSize(m.address);
    if (m.requests !== 0) n += 1 + varintSize(m.requests);
    if (m.receivedBytes !== 0) n += 1 + varintSize(m.receivedBytes);
    if (m.sentBytes !== 0) n += 1 + varintSize(m.sentBytes);
    if (m.cpuMicros !== 0) n += 1 + varintSize(m.cpuMicros);
    if (m.heldBytes !== 0) n += 1 + varintSize(m.heldBytes);
    if (m.watchers !== 0) n += 1 + varintSize(m.watchers);
    return n;
  },
  write(m, w) {
    if (m.user !== '') {
      w.varint(10);
      w.string(m.user);
    }
    if (m.certificate !== '') {
      w.varint(18);
      w.string(m.certificate);
    }
    if (m.address !== '') {
      w.varint(26);
      w.string(m.address);
    }
    if (m.requests !== 0) {
      w.varint(32);
      w.varint(m.requests);
    }
    if (m.receivedBytes !== 0) {
      w.varint(40);
      w.varint(m.receivedBytes);
    }
    if (m.sentBytes !== 0) {
      w.varint(48);
      w.varint(m.sentBytes);
    }
    if (m.cpuMicros !== 0) {
      w.varint(56);
      w.varint(m.cpuMicros);
    }
    if (m.heldBytes !== 0) {
      w.varint(64);
      w.varint(m.heldBytes);
    }
    if (m.watchers !== 0) {
      w.varint(72);
      w.varint(m.watchers);
    }
  },
  read(r, end, before) {
    let user_: string = '';
    let certificate_: string = '';
    let address_: string = '';
    let requests_: number = 0;
    let receivedBytes_: number = 0;
    let sentBytes_: number = 0;
    let cpuMicros_: number = 0;
    let heldBytes_: number = 0;
    let watchers_: number = 0;
    if (before !== undefined) {
      user_ = before.user;
      certificate_ = before.certificate;
      address_ = before.address;
      requests_ = before.requests;
      receivedBytes_ = before.receivedBytes;
      sentBytes_ = before.sentBytes;
      cpuMicros_ = before.cpuMicros;
      heldBytes_ = before.heldBytes;
      watchers_ = before.watchers;
    }
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10:
          user_ = r.string();
          break;
        case 18:
          certificate_ = r.string();
          break;
        case 26:
          address_ = r.string();
          break;
        case 32:
          requests_ = r.uint64();
          break;
        case 40:
          receivedBytes_ = r.uint64();
          break;
        case 48:
          sentBytes_ = r.uint64();
          break;
        case 56:
          cpuMicros_ = r.uint64();
          break;
        case 64:
          heldBytes_ = r.uint64();
          break;
        case 72:
          watchers_ = r.uint64();
          break;
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { user: user_, certificate: certificate_, address: address_, requests: requests_, receivedBytes: receivedBytes_, sentBytes: sentBytes_, cpuMicros: cpuMicros_, heldBytes: heldBytes_, watchers: watchers_ };
  },
};

export interface UsageResponse {
  header: ResponseHeader | undefined;
  countedMs: number;
  depth: number;
  prefixes: PrefixUse[];
  other: PrefixUse | undefined;
  clients: ClientUse[];
  otherClients: ClientUse | undefined;
}

export const UsageResponse: Codec<UsageResponse> = {
  name: 'binnacle.UsageResponse',
  create(init) {
    const m: UsageResponse = { header: undefined, countedMs: 0, depth: 0, prefixes: [], other: undefined, clients: [], otherClients: undefined };
    return init === undefined ? m : Object.assign(m, init);
  },
  sizeOf(m) {
    let n = 0;
    if (m.header !== undefined) n += 1 + delimitedSize(ResponseHeader.sizeOf(m.header));
    if (m.countedMs !== 0) n += 1 + varintSize(m.countedMs);
    if (m.depth !== 0) n += 1 + varintSize(m.depth);
    for (const v of m.prefixes) n += 1 + delimitedSize(PrefixUse.sizeOf(v));
    if (m.other !== undefined) n += 1 + delimitedSize(PrefixUse.sizeOf(m.other));
    for (const v of m.clients) n += 1 + delimitedSize(ClientUse.sizeOf(v));
    if (m.otherClients !== undefined) n += 1 + delimitedSize(ClientUse.sizeOf(m.otherClients));
    return n;
  },
  write(m, w) {
    if (m.header !== undefined) {
      w.varint(10);
      w.varint(ResponseHeader.sizeOf(m.header));
      ResponseHeader.write(m.header, w);
    }
    if (m.countedMs !== 0) {
      w.varint(16);
      w.varint(m.countedMs);
    }
    if (m.depth !== 0) {
      w.varint(24);
      w.varint(m.depth);
    }
    for (const v of m.prefixes) {
      w.varint(34);
      w.varint(PrefixUse.sizeOf(v));
      PrefixUse.write(v, w);
    }
    if (m.other !== undefined) {
      w.varint(42);
      w.varint(PrefixUse.sizeOf(m.other));
      PrefixUse.write(m.other, w);
    }
    for (const v of m.clients) {
      w.varint(50);
      w.varint(ClientUse.sizeOf(v));
      ClientUse.write(v, w);
    }
    if (m.otherClients !== undefined) {
      w.varint(58);
      w.varint(ClientUse.sizeOf(m.otherClients));
      ClientUse.write(m.otherClients, w);
    }
  },
  read(r, end) {
    let header_: ResponseHeader | undefined = undefined;
    let countedMs_: number = 0;
    let depth_: number = 0;
    const prefixes_: PrefixUse[] = [];
    let other_: PrefixUse | undefined = undefined;
    const clients_: ClientUse[] = [];
    let otherClients_: ClientUse | undefined = undefined;
    while (r.position < end) {
      const tag = r.tag();
      switch (tag) {
        case 10: {
          const last = r.end();
          header_ = ResponseHeader.read(r, last, header_);
          break;
        }
        case 16:
          countedMs_ = r.uint64();
          break;
        case 24:
          depth_ = r.uint32();
          break;
        case 34: {
          const last = r.end();
          prefixes_.push(PrefixUse.read(r, last));
          break;
        }
        case 42: {
          const last = r.end();
          other_ = PrefixUse.read(r, last, other_);
          break;
        }
        case 50: {
          const last = r.end();
          clients_.push(ClientUse.read(r, last));
          break;
        }
        case 58: {
          const last = r.end();
          otherClients_ = ClientUse.read(r, last, otherClients_);
          break;
        }
        default:
          r.skip(tag);
      }
    }
    if (r.position !== end) r.fail('field runs past its message');
    return { header: header_, countedMs: countedMs_, depth: depth_, prefixes: prefixes_, other: other_, clients: clients_, otherClients: otherClients_ };
  },
};

export const UsageService = {
  report: {
    path: '/binnacle.Usage/Report',
    kind: 'unary',
    request: UsageRequest,
    response: UsageResponse,
  } satisfies Method<UsageRequest, UsageResponse>,
};


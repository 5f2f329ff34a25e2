// Tracks usage per client. Connections with the same user, certificate and IP address count as one
// client.
import {
  ClientCosts,
  maxBytesOfText,
  type WorkSampler,
  withoutPort,
  type CallContext,
} from '../../../foundation/base/index.ts';
import type { AccessControl } from '../../api/index.ts';
import type { ClientOf, PeerInfo } from '../../rpc/index.ts';

/** At either limit, the less active half is merged into `other`. */
const MAX_CLIENTS = 2000;
const MAX_NAME_BYTES = 4 * 1024 * 1024;

/** A client also holds the parts of its name. */
const bytesOf = (name: string): number => 2 * maxBytesOfText(name);

export class ClientTable {
  readonly work: WorkSampler;
  /** Totals of evicted clients. */
  readonly other: ClientCosts;
  private readonly access: Pick<AccessControl, 'nameOf'>;
  private clients = new Map<string, ClientCosts>();
  private nameBytes = 0;

  constructor(access: Pick<AccessControl, 'nameOf'>, work: WorkSampler) {
    this.access = access;
    this.work = work;
    this.other = new ClientCosts(this.work, '', '', '');
  }

  /** Returns the client that a call is charged to. */
  readonly of: ClientOf = (call, peer) => {
    const user = this.access.nameOf(call);
    let client = peer?.client;
    if (client === undefined || client.user !== user || client.isMerged) {
      client = this.find(user, call);
      if (peer !== undefined) peer.client = client;
    }
    client.requests++;
    return client;
  };

  all(): Iterable<ClientCosts> {
    return this.clients.values();
  }

  private find(user: string, call: CallContext): ClientCosts {
    const certificate = call.certificateCommonName ?? '';
    const address = withoutPort(call.remoteAddress);
    const name = JSON.stringify([user, certificate, address]);
    const known = this.clients.get(name);
    if (known !== undefined) return known;
    if (this.clients.size >= MAX_CLIENTS || this.nameBytes >= MAX_NAME_BYTES) this.evict();
    const client = new ClientCosts(this.work, user, certificate, address);
    this.add(name, client);
    return client;
  }

  private add(name: string, client: ClientCosts): void {
    this.clients.set(name, client);
    this.nameBytes += bytesOf(name);
  }

  private evict(): void {
    const busiest = [...this.clients].sort(([, a], [, b]) => b.requests - a.requests);
    this.clients = new Map();
    this.nameBytes = 0;
    for (const [name, client] of busiest) {
      client.isMerged =
        this.clients.size >= MAX_CLIENTS / 2 || this.nameBytes >= MAX_NAME_BYTES / 2;
      if (client.isMerged) addCosts(this.other, client);
      else this.add(name, client);
    }
  }
}

export function addCosts(to: ClientCosts, more: ClientCosts): void {
  to.requests += more.requests;
  to.receivedBytes += more.receivedBytes;
  to.sentBytes += more.sentBytes;
  to.workMs += more.workMs;
}

export type HeldBy = Iterable<{ readonly peer: PeerInfo; readonly heldBytes: number }>;

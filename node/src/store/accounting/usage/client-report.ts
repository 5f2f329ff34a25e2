// Builds the per-client usage report: cumulative counters, and the resources that each client
// currently holds.
import type { ClientCosts } from '../../../foundation/base/index.ts';
import { ClientUse } from '../../../foundation/wire/gen/usage.ts';
import type { ClientTable, HeldBy } from './client-table.ts';

/** Maximum number of clients listed individually. */
const MAX_REPORTED = 1000;

export interface ClientReport {
  /** Busiest first. */
  readonly clients: ClientUse[];
  readonly otherClients: ClientUse;
}

/** @param watchers the owner of each open watcher */
export function reportClients(
  table: ClientTable,
  held: HeldBy,
  watchers: Iterable<ClientCosts | undefined>,
  limit = 0,
): ClientReport {
  const uses = new Map<ClientCosts | undefined, ClientUse>();
  for (const client of table.all()) uses.set(client, useOf(client));
  const otherClients = useOf(table.other);
  const of = (client: ClientCosts | undefined): ClientUse => uses.get(client) ?? otherClients;
  for (const { peer, heldBytes } of held) of(peer.client).heldBytes += heldBytes;
  for (const client of watchers) of(client).watchers++;
  const all = [...uses.values()].sort(
    (a, b) => b.cpuMicros - a.cpuMicros || b.requests - a.requests,
  );
  const clients = all.slice(0, Math.min(limit || MAX_REPORTED, MAX_REPORTED));
  for (const use of all.slice(clients.length)) addUse(otherClients, use);
  return { clients, otherClients };
}

const useOf = ({ workMs, ...costs }: ClientCosts): ClientUse =>
  ClientUse.create({
    user: costs.user,
    certificate: costs.certificate,
    address: costs.address,
    requests: costs.requests,
    receivedBytes: costs.receivedBytes,
    sentBytes: costs.sentBytes,
    cpuMicros: Math.round(workMs * 1000),
  });

function addUse(to: ClientUse, use: ClientUse): void {
  to.requests += use.requests;
  to.receivedBytes += use.receivedBytes;
  to.sentBytes += use.sentBytes;
  to.cpuMicros += use.cpuMicros;
  to.heldBytes += use.heldBytes;
  to.watchers += use.watchers;
}

// Partitioned and slow links between machines, including clients.
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { SimClient } from '../clients/index.ts';
import type { Host } from '../cluster/host.ts';
import type { FaultKind } from '../scenario.ts';
import type { FaultMaker, Nemesis } from './nemesis.ts';

type NetworkFault =
  | 'partition'
  | 'cut'
  | 'cutOneWay'
  | 'cutClients'
  | 'slowNetwork'
  | 'interruptSnapshots'
  | 'flap'
  | 'reset';

export type Link = readonly [from: string, to: string];

const DEFAULT_MS = 1_000;
/** The other side of a partition usually has a leader by then. */
const ELECTED_MS = 1_800;
const UNUSED = { key: utf8FromText('probe') };

/** Temporarily cuts all links between two sides: the target and the rest, or a random split. */
const partition: FaultMaker = (fault, nemesis) => {
  const { durationMs = DEFAULT_MS } = fault;
  const { random, cluster } = nemesis.parts;
  const names = random.shuffled(cluster.hosts.map((host) => host.name));
  if (names.length < 2) return undefined;
  const alone = fault.target === undefined ? undefined : nemesis.target(fault);
  const size = 1 + random.below(names.length - 1);
  const one = alone === undefined ? names.slice(0, size) : [alone.name];
  const other = names.filter((name) => !one.includes(name));
  cutFor(nemesis, linksBetween(one, other), durationMs);
  if (alone !== undefined && (fault.count ?? 0) > 0) diverge(nemesis, alone, fault.count ?? 0);
  return `${one.join(' ')} | ${other.join(' ')} for ${durationMs} ms`;
};

/** Gives the isolated host a long uncommitted tail, and the other side a longer log. */
function diverge(nemesis: Nemesis, isolated: Host, writes: number): void {
  const { cluster, scheduler } = nemesis.parts;
  const client = new SimClient({ ...nemesis.parts, name: 'burst', unexpected() {} });
  const burst = (host: Host, count: number): void => {
    for (; count > 0; count--)
      client.call(host.name, KVService.deleteRange, UNUSED, { timeoutMs: 2_000 }).catch(() => {});
  };
  burst(isolated, writes);
  scheduler.after(ELECTED_MS, () => {
    const leader = cluster.leader();
    if (leader !== undefined && leader !== isolated) burst(leader, 1.5 * writes);
  });
}

/** Cuts one pair of machines; all others can reach both. */
const cut: FaultMaker = (fault, nemesis) => {
  const pair = pairOf(fault, nemesis);
  if (pair === undefined) return undefined;
  const { durationMs = DEFAULT_MS } = fault;
  cutFor(nemesis, linksBetween([pair.from], [pair.to]), durationMs);
  return `${pair.from} | ${pair.to} for ${durationMs} ms`;
};

/** One machine cannot send or cannot receive, or one link works in only one direction. */
const cutOneWay: FaultMaker = (fault, nemesis) => {
  const { random, cluster } = nemesis.parts;
  const host = nemesis.target(fault);
  if (host === undefined || cluster.hosts.length < 2) return undefined;
  const { durationMs = DEFAULT_MS } = fault;
  const others = cluster.hosts.map(({ name }) => name).filter((name) => name !== host.name);
  const chosen = random.onceIn(2) ? others : [random.pick(others)];
  const isDeaf = random.onceIn(2);
  const links = chosen.map((other): Link => (isDeaf ? [other, host.name] : [host.name, other]));
  cutFor(nemesis, links, durationMs);
  const way = isDeaf ? 'does not hear' : 'is not heard by';
  return `${host.name} ${way} ${chosen.join(' ')} for ${durationMs} ms`;
};

/** Cuts requests or responses between some clients and one member, leaving their calls pending. */
const cutClients: FaultMaker = (fault, nemesis) => {
  const { random, clients } = nemesis.parts;
  const host = nemesis.target(fault);
  const chosen = clients.filter(() => random.onceIn(2));
  if (host === undefined || chosen.length === 0) return undefined;
  const { durationMs = DEFAULT_MS } = fault;
  const awaitsResponse = random.onceIn(2);
  const links = chosen.map((client): Link =>
    awaitsResponse ? [host.name, client] : [client, host.name],
  );
  cutFor(nemesis, links, durationMs);
  const way = awaitsResponse ? 'does not reach' : 'is not reached by';
  return `${host.name} ${way} ${chosen.join(' ')} for ${durationMs} ms`;
};

const slowNetwork: FaultMaker = (fault, nemesis) => {
  const pair = pairOf(fault, nemesis);
  if (pair === undefined) return undefined;
  const { network, random } = nemesis.parts;
  const { durationMs = DEFAULT_MS } = fault;
  const byMs = random.pick([20, 100, 500]);
  network.slow(pair.from, pair.to, byMs);
  nemesis.during(durationMs, () => network.slow(pair.from, pair.to, 0));
  return `${pair.from} → ${pair.to} takes ${byMs} ms more for ${durationMs} ms`;
};

const interruptSnapshots: FaultMaker = ({ durationMs = DEFAULT_MS }, nemesis) => {
  const { cluster } = nemesis.parts;
  if (cluster.interruptsSnapshots) return undefined;
  cluster.interruptsSnapshots = true;
  nemesis.during(durationMs, () => (cluster.interruptsSnapshots = false));
  return `for ${durationMs} ms`;
};

/** One link fails and recovers repeatedly. */
const flap: FaultMaker = (fault, nemesis) => {
  const pair = pairOf(fault, nemesis);
  if (pair === undefined) return undefined;
  const { durationMs = DEFAULT_MS } = fault;
  flapFor(nemesis, linksBetween([pair.from], [pair.to]), durationMs);
  return `${pair.from} | ${pair.to} for ${durationMs} ms`;
};

/** Closes a running member's peer connections. A firewall may then reject new ones for a while. */
const reset: FaultMaker = (fault, nemesis) => {
  const host = nemesis.target(fault);
  if (host === undefined) return undefined;
  const rejectsMs = nemesis.parts.random.pick([0, fault.durationMs ?? DEFAULT_MS]);
  closeConnections(nemesis, host, rejectsMs);
  return `${host.name}, which seems to be gone for ${rejectsMs} ms`;
};

/** The messages in flight are lost. */
export function closeConnections(nemesis: Nemesis, host: Host, rejectsMs = 0): void {
  const { cluster, scenario } = nemesis.parts;
  const { latencyMs, jitterMs } = scenario.network;
  for (const other of cluster.hosts.filter((one) => one !== host)) {
    cutFor(
      nemesis,
      linksBetween([host.name], [other.name]),
      rejectsMs + 3 * (latencyMs + jitterMs),
    );
    other.process?.transport?.connectionClosed(host.name, rejectsMs > 0);
    host.process?.transport?.connectionClosed(other.name, false);
  }
}

export function flapFor(nemesis: Nemesis, links: readonly Link[], durationMs: number): void {
  const { random } = nemesis.parts;
  const periodMs = random.pick([60, 300, 1_300]);
  for (let atMs = 0; atMs < durationMs; atMs += periodMs) {
    const downMs = periodMs * (0.2 + 0.6 * random.fraction());
    nemesis.during(atMs, () => nemesis.isCalm || cutFor(nemesis, links, downMs));
  }
}

/** Both directions. */
export const linksBetween = (one: readonly string[], other: readonly string[]): Link[] =>
  one.flatMap((a) => other.flatMap((b) => [[a, b] as const, [b, a] as const]));

export function cutFor(nemesis: Nemesis, links: readonly Link[], durationMs: number): void {
  const { network } = nemesis.parts;
  for (const [from, to] of links) network.cut(from, to);
  nemesis.during(durationMs, () => {
    for (const [from, to] of links) network.mend(from, to);
  });
}

function pairOf(
  fault: Parameters<FaultMaker>[0],
  nemesis: Nemesis,
): { readonly from: string; readonly to: string } | undefined {
  const from = nemesis.target(fault);
  const others = nemesis.parts.cluster.hosts.filter((host) => host !== from);
  if (from === undefined || others.length === 0) return undefined;
  return { from: from.name, to: nemesis.parts.random.pick(others).name };
}

export const networkFaults: Readonly<Record<NetworkFault & FaultKind, FaultMaker>> = {
  partition,
  cut,
  cutOneWay,
  cutClients,
  flap,
  reset,
  slowNetwork,
  interruptSnapshots,
};

// Polls the members for their status.
import { roleOf, type RaftRole } from '../status/member-notes.ts';
import type { StatusResponse } from '../wire/gen/rpc.ts';
import { MemberConnection } from './cluster-calls.ts';
import { accessTo, clientUrl, peerUrl } from './member-flags.ts';
import { pollMember } from '../status/poll.ts';
import type { Paths } from './paths.ts';
import type { ClusterState } from './state.ts';

/**
 * `stopped`: no process. `starting`: running but not responding yet. `stopping`: shutting down. `no
 * leader`: responding, but without a leader.
 */
export type Role = RaftRole | 'starting' | 'restarting' | 'stopping' | 'stopped';

export interface MemberView {
  readonly name: string;
  readonly role: Role;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly dataDir: string;
  readonly pid: number | undefined;
  /** Undefined if the member does not respond. */
  readonly status: StatusResponse | undefined;
  /** Undefined until the counters have been read twice. */
  readonly requestsPerSecond: number | undefined;
}

export interface ProcessView {
  readonly pid: number | undefined;
  readonly isWaiting: boolean;
  readonly isStopping?: boolean;
}

interface Reading {
  readonly atMs: number;
  readonly requests: number;
}

/** Keeps one connection per member. */
export class Observer {
  private readonly paths: Paths;
  private readonly connections = new Map<string, MemberConnection>();
  private readonly readings = new Map<string, Reading>();

  constructor(paths: Paths) {
    this.paths = paths;
  }

  connection(state: ClusterState, name: string): MemberConnection {
    const known = this.connections.get(name);
    if (known !== undefined) return known;
    const member = state.members.find((each) => each.name === name);
    if (member === undefined) throw new Error(`there is no member ${name}`);
    const made = new MemberConnection(clientUrl(state, member), accessTo(this.paths, state));
    this.connections.set(name, made);
    return made;
  }

  /** Queries all members in parallel. `withRates` also reads their request counters. */
  poll(
    state: ClusterState,
    processOf: (name: string) => ProcessView,
    withRates: boolean,
  ): Promise<MemberView[]> {
    return Promise.all(
      state.members.map(async (member): Promise<MemberView> => {
        const { pid, isStopping = false } = processOf(member.name);
        const { status, metrics } =
          pid === undefined || isStopping ? {} : await this.query(state, member.name, withRates);
        const rate = withRates ? this.rateOf(member.name, metrics) : undefined;
        return {
          name: member.name,
          // Check the process again, because Ctrl-C may have arrived during the query.
          role: stateOf(status, processOf(member.name)),
          clientUrl: clientUrl(state, member),
          peerUrl: peerUrl(state, member),
          dataDir: this.paths.dataDir(member.name),
          pid,
          status,
          requestsPerSecond: rate,
        };
      }),
    );
  }

  /** Drops the connection to a removed member, or all connections after a certificate change. */
  forget(name?: string): void {
    for (const [each, connection] of this.connections) {
      if (name !== undefined && each !== name) continue;
      connection.close();
      this.connections.delete(each);
      this.readings.delete(each);
    }
  }

  private async query(state: ClusterState, name: string, withMetrics: boolean) {
    try {
      return await pollMember(name, this.connection(state, name), withMetrics);
    } catch {
      return {}; // its certificates cannot be read
    }
  }

  private rateOf(name: string, text: string | undefined): number | undefined {
    const requests = text === undefined ? undefined : countRequests(text);
    if (requests === undefined) return undefined;
    const now: Reading = { atMs: performance.now(), requests };
    const before = this.readings.get(name);
    this.readings.set(name, now);
    // A lower counter means that the process restarted.
    if (before === undefined || now.requests < before.requests) return undefined;
    return ((now.requests - before.requests) / (now.atMs - before.atMs)) * 1000;
  }
}

/**
 * The number of completed requests, excluding Status, which is mostly our own polling. Undefined if
 * there are no counters.
 */
export function countRequests(metrics: string): number | undefined {
  let sum: number | undefined;
  for (const line of metrics.split('\n')) {
    if (!line.startsWith('grpc_server_handled_total{')) continue;
    sum ??= 0;
    if (line.includes('grpc_method="Status"')) continue;
    sum += Number(line.slice(line.lastIndexOf(' ') + 1));
  }
  return sum;
}

function stateOf(
  status: StatusResponse | undefined,
  { pid, isWaiting, isStopping }: ProcessView,
): Role {
  if (pid === undefined) return isWaiting ? 'restarting' : 'stopped';
  if (isStopping === true) return 'stopping';
  return status === undefined ? 'starting' : roleOf(status);
}

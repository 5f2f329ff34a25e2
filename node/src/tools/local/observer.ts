// Polls the members for their status.
import { Client } from '../../foundation/client/index.ts';
import { readStates } from '../../foundation/client/member-pages.ts';
import { binnacleVersionIn, dataCheckIn, samplesIn } from '../../foundation/client/metrics-text.ts';
import { LOST_STATES, roleOf, stateFinding, type Finding, type RaftRole } from '../status/index.ts';
import type { StatusResponse } from '../../foundation/wire/gen/rpc.ts';
import { accessTo, clientOptionsOf, clientUrl, peerUrl } from './member-flags.ts';
import { pollMember } from '../status/poll.ts';
import type { Paths } from './paths.ts';
import type { ClusterState, MemberState } from './state.ts';

/**
 * `stopped`: no process. `starting`: running but not responding yet. `stopping`: shutting down. `no
 * leader`: responding, but without a leader.
 */
export type Role = RaftRole | 'standby' | 'starting' | 'restarting' | 'stopping' | 'stopped';

export interface MemberView {
  readonly name: string;
  readonly role: Role;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly dataDir: string;
  readonly pid: number | undefined;
  /** Undefined if the member does not respond. */
  readonly status: StatusResponse | undefined;
  readonly version?: string | undefined;
  /** Undefined until the counters have been read twice. */
  readonly requestsPerSecond: number | undefined;
}

export interface ProcessView {
  readonly pid?: number | undefined;
  readonly isWaiting?: boolean;
  /** The supervisor follows the source on the member's behalf. */
  readonly isStandby?: boolean;
  readonly isStopping?: boolean;
}

interface Reading {
  readonly atMs: number;
  readonly requests: number;
}

const CALL_TIMEOUT_MS = 5000;
const RECONNECT_DELAY_MS = 1000;
/** For a display that refreshes every second. */
const POLL_TIMEOUT_MS = 900;
const ROLE_STATES = ['standby', 'standby-stalled', 'stepped-down'];

/** Keeps one client per member, so that a login never depends on another member. */
export class Observer {
  private readonly paths: Paths;
  private readonly pollTimeoutMs: number;
  private readonly clients = new Map<string, Client>();
  private readonly readings = new Map<string, Reading>();

  constructor(paths: Paths, pollTimeoutMs = POLL_TIMEOUT_MS) {
    this.paths = paths;
    this.pollTimeoutMs = pollTimeoutMs;
  }

  /** A client whose only endpoint is that member. */
  client(state: ClusterState, name: string): Client {
    const known = this.clients.get(name);
    if (known !== undefined) return known;
    const member = state.members.find((each) => each.name === name);
    if (member === undefined) throw new Error(`there is no member ${name}`);
    const client = new Client({
      ...clientOptionsOf(accessTo(this.paths, state)),
      endpoints: [clientUrl(state, member)],
      timeoutMs: CALL_TIMEOUT_MS,
      maxReconnectDelayMs: RECONNECT_DELAY_MS,
    });
    this.clients.set(name, client);
    return client;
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
          pid === undefined || isStopping ? {} : await this.query(state, member, withRates);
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
          version: binnacleVersionIn(metrics ?? ''),
          requestsPerSecond: rate,
        };
      }),
    );
  }

  /** What the members report about following a source, or about their step-down. */
  async roleStates(state: ClusterState) {
    const reports = await this.reports(state);
    return reports.flatMap(({ name, report }) =>
      (report?.states ?? [])
        .filter(({ code }) => ROLE_STATES.includes(code))
        .map(({ code, detail }) => ({ name, state: code, summary: detail, ...report?.standby })),
    );
  }

  /** Why members that may have lost state are waiting. */
  async lostStates(state: ClusterState): Promise<Finding[]> {
    return (await this.reports(state)).flatMap(({ name, report }) =>
      (report?.states ?? [])
        .filter(({ code }) => LOST_STATES.includes(code))
        .map(({ code, detail }) => stateFinding(name, code, detail)),
    );
  }

  private reports(state: ClusterState) {
    const { tls } = clientOptionsOf(accessTo(this.paths, state));
    const reports = state.members.map(async (member) => {
      const url = clientUrl(state, member);
      const report = await readStates(url, tls, this.pollTimeoutMs).catch(() => undefined);
      return { name: member.name, report };
    });
    return Promise.all(reports);
  }

  /** The names of the members that report a damaged database. */
  async damaged(state: ClusterState): Promise<string[]> {
    const names = state.members.map(async (member) => {
      const { metrics = '' } = await this.query(state, member, true);
      return dataCheckIn(metrics).isDamaged ? [member.name] : [];
    });
    return (await Promise.all(names)).flat();
  }

  /** Closes the client of a removed member, or all clients after the credentials have changed. */
  forget(name?: string): void {
    for (const [each, client] of this.clients) {
      if (name !== undefined && each !== name) continue;
      client.close();
      this.clients.delete(each);
      this.readings.delete(each);
    }
  }

  private async query(state: ClusterState, member: MemberState, withMetrics: boolean) {
    try {
      const { tls } = clientOptionsOf(accessTo(this.paths, state));
      const client = this.client(state, member.name);
      return await pollMember(member.name, client, tls, withMetrics, this.pollTimeoutMs);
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
  const samples = samplesIn(metrics, 'grpc_server_handled_total');
  if (samples.length === 0) return undefined;
  const counted = samples.filter(({ labels }) => labels['grpc_method'] !== 'Status');
  return counted.reduce((sum, { value }) => sum + value, 0);
}

function stateOf(
  status: StatusResponse | undefined,
  { pid, isWaiting, isStopping, isStandby }: ProcessView,
): Role {
  if (isStandby === true) return 'standby';
  if (pid === undefined) return isWaiting ? 'restarting' : 'stopped';
  if (isStopping === true) return 'stopping';
  return status === undefined ? 'starting' : roleOf(status);
}

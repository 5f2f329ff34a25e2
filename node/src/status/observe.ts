// Collects status, membership, alarms, hashes and server certificates for `binnacle doctor`. It is
// read-only.
import { connect } from 'node:tls';
import type { KubeadmMember } from '../backup/control-plane/member.ts';
import { isEtcdError } from '../base/index.ts';
import type { Client, TlsOptions } from '../client/index.ts';
import { plainMessageOf } from '../client/plain-message.ts';
import { resolver } from '../platform/dns/resolver.ts';
import {
  auditFailureIn,
  dataCheckIn,
  diskProblemIn,
  rejectionsIn,
} from '../client/metrics-text.ts';
import { serverNameOf } from '../platform/x509/trust.ts';
import { observeBackup, observeNode } from './backups.ts';
import { readMetrics, readStates } from './metric.ts';
import { statusFromMetrics } from './poll.ts';
import { brokenLinksIn } from './links.ts';
import { memberNodes } from './member-nodes.ts';
import type { CertificateObservation, EndpointObservation, Observation } from './observation.ts';

const REQUEST_TIMEOUT_MS = 3_000;
const LOGIN_ERRORS = ['UserEmpty', 'AuthFailed', 'InvalidAuthToken', 'PermissionDenied'] as const;

export interface Connection {
  readonly endpoints: readonly string[];
  readonly tls: TlsOptions | undefined;
  /** Set if the endpoints are those of this control plane node. */
  readonly node?: KubeadmMember | undefined;
  withClient<T>(work: (client: Client) => Promise<T>, endpoints?: readonly string[]): Promise<T>;
}

export interface ObserveOptions {
  /** Hashing reads the whole store on every member. */
  readonly withHash: boolean;
  /** Written by the backup job; '' if there is none. */
  readonly backupStatusFile: string;
}

export async function observe(cluster: Connection, options: ObserveOptions): Promise<Observation> {
  const { endpoints } = cluster;
  // Read first, so that no backup is newer than the members' responses.
  const backup = observeBackup(options.backupStatusFile);
  const node = cluster.node && (await observeNode(cluster.node));
  // Without quorum, each request runs until its timeout, so send them in parallel.
  const known = membersOf(cluster);
  const given = await observeEndpoints(cluster, endpoints);
  const seen = given.some((one) => one.status !== undefined)
    ? await observeAll(cluster, options, given, await known)
    : { endpoints: given, members: [], hasQuorum: false, alarms: [] };
  const nodes = await memberNodes(seen.members);
  return { ...seen, nodes, node, nowMs: Date.now(), backup };
}

type MemberList = Pick<Observation, 'members' | 'hasQuorum'>;

async function observeAll(
  cluster: Connection,
  options: ObserveOptions,
  given: readonly EndpointObservation[],
  { members, hasQuorum }: MemberList,
): Promise<Omit<Observation, 'nowMs' | 'backup'>> {
  const known = new Set(members.flatMap((member) => member.clientUrls));
  const others = [...known].filter((url) => given.every(({ endpoint }) => endpoint !== url));
  const first = [
    // A new member has no client URLs until it serves.
    ...given.filter((one) => known.has(one.endpoint) || (!one.status && one.report !== undefined)),
    ...(await observeEndpoints(cluster, others)),
  ];
  // Members may advertise names that resolve only inside the cluster, so fall back to the given
  // endpoints.
  const isSilent = first.every((one) => one.status === undefined);
  const asked = isSilent ? [...new Set([...first, ...given])] : first;
  const endpoints = options.withHash ? await withHashes(cluster, asked) : asked;
  const [alarms, archive] = await Promise.all([
    alarmsOf(cluster, endpoints),
    archiveOf(cluster, endpoints),
  ]);
  return { endpoints, members, hasQuorum, ...alarms, archive };
}

/** The leader knows most, and members of etcd know nothing. */
async function archiveOf(cluster: Connection, endpoints: readonly EndpointObservation[]) {
  const reachable = endpoints.filter(({ status }) => status !== undefined);
  const leader = reachable.find(({ status }) => status?.leader === status?.header.memberId);
  const endpoint = (leader ?? reachable[0])?.endpoint;
  if (endpoint === undefined) return undefined;
  const query = (client: Client) => client.archive.status({ timeoutMs: REQUEST_TIMEOUT_MS });
  return cluster.withClient(query, [endpoint]).catch(() => undefined);
}

/** Tries a linearizable read, then falls back to one member's local state. */
async function membersOf(cluster: Connection): Promise<MemberList> {
  const list = (serializable: boolean) =>
    cluster.withClient((client) =>
      client.cluster.list({ serializable, timeoutMs: REQUEST_TIMEOUT_MS * 2 }),
    );
  try {
    return { members: (await list(false)).members, hasQuorum: true };
  } catch {
    const remembered = await list(true).catch(() => undefined);
    return { members: remembered?.members ?? [], hasQuorum: false };
  }
}

function observeEndpoints(
  cluster: Connection,
  endpoints: readonly string[],
): Promise<EndpointObservation[]> {
  return Promise.all([...new Set(endpoints)].map((endpoint) => observeEndpoint(cluster, endpoint)));
}

async function observeEndpoint(
  cluster: Connection,
  endpoint: string,
): Promise<EndpointObservation> {
  const [seen, metrics, states] = await Promise.all([
    observeStatus(cluster, endpoint),
    // Metrics are served even while every request fails.
    readMetrics(endpoint, cluster.tls, REQUEST_TIMEOUT_MS).catch(() => ''),
    observeStates(cluster, endpoint),
  ]);
  return {
    ...seen,
    progress: statusFromMetrics(metrics),
    audit: auditFailureIn(metrics),
    brokenLinks: brokenLinksIn(metrics),
    disk: diskProblemIn(metrics),
    rejections: rejectionsIn(metrics),
    ...states,
    dataCheck: dataCheckIn(metrics),
  };
}

async function observeStates({ tls }: Connection, endpoint: string) {
  const sentMs = Date.now();
  const report = await readStates(endpoint, tls, REQUEST_TIMEOUT_MS).catch(() => undefined);
  if (report?.nowMs === undefined) return { report };
  return {
    report,
    clockOffset: { minMs: report.nowMs - Date.now(), maxMs: report.nowMs - sentMs },
  };
}

async function observeStatus(cluster: Connection, endpoint: string): Promise<EndpointObservation> {
  const beganMs = performance.now();
  const seen = { endpoint, status: undefined, error: undefined, hash: undefined };
  const shown = certificateOf(endpoint);
  try {
    const status = await withEndpoint(cluster, endpoint, async (client) => {
      // The first call includes connection setup, so only the second is timed.
      await client.maintenance.status(endpoint, { timeoutMs: REQUEST_TIMEOUT_MS });
      const askedMs = performance.now();
      const response = await client.maintenance.status(endpoint, { timeoutMs: REQUEST_TIMEOUT_MS });
      return { response, tookMs: performance.now() - askedMs };
    });
    return { ...seen, status: status.response, tookMs: status.tookMs, certificate: await shown };
  } catch (error) {
    const message = plainMessageOf(error);
    const tookMs = performance.now() - beganMs;
    const needsLogin = LOGIN_ERRORS.some((code) => isEtcdError(error, code));
    return { ...seen, error: message, needsLogin, tookMs, certificate: await shown };
  }
}

const withEndpoint = <T>(
  cluster: Connection,
  endpoint: string,
  work: (client: Client) => Promise<T>,
) => cluster.withClient(work, [endpoint]);

/** Hashes at the lowest current revision, so that slightly lagging members can respond too. */
async function withHashes(
  cluster: Connection,
  asked: readonly EndpointObservation[],
): Promise<EndpointObservation[]> {
  const revisions = asked.flatMap(({ status }) => status?.header.revision ?? []);
  const revision = Math.min(...revisions);
  return Promise.all(
    asked.map(async (one) => {
      if (one.status === undefined) return one;
      return withEndpoint(cluster, one.endpoint, async ({ maintenance }) => {
        // For a revision that was compacted, a member may return the hash that it kept from that compaction.
        const isCurrent = revisions.every((each) => each === revision);
        const hashed = await maintenance.hashKv(one.endpoint, {
          revision: isCurrent ? 0 : revision,
        });
        return hashed.hashRevision > revision
          ? maintenance.hashKv(one.endpoint, { revision })
          : hashed;
      }).then(
        (hash) => ({ ...one, hash }),
        (error: unknown) => ({ ...one, hashError: plainMessageOf(error) }),
      );
    }),
  );
}

async function alarmsOf(cluster: Connection, endpoints: readonly EndpointObservation[]) {
  const responding = endpoints.filter((one) => one.status !== undefined).map((one) => one.endpoint);
  if (responding.length === 0) return { alarms: [] };
  const list = (client: Client) => client.maintenance.alarms({ timeoutMs: REQUEST_TIMEOUT_MS });
  return cluster.withClient(list, responding).then(
    (alarms) => ({ alarms }),
    (error: unknown) => ({ alarms: [], alarmsError: plainMessageOf(error) }),
  );
}

/**
 * Fetches the server certificate without verifying it, which the client does separately. Returns
 * undefined without TLS.
 */
function certificateOf(endpoint: string): Promise<CertificateObservation | undefined> {
  if (!endpoint.startsWith('https://')) return Promise.resolve(undefined);
  const { hostname, port } = new URL(endpoint);
  const host = hostname.replace(/^\[|\]$/g, '');
  return new Promise((resolve) => {
    const options = {
      host,
      port: Number(port),
      lookup: resolver.lookup,
      servername: serverNameOf(host),
      rejectUnauthorized: false,
    };
    const socket = connect(options, () => {
      const certificate = socket.getPeerX509Certificate();
      socket.destroy();
      resolve(
        certificate && {
          subject: certificate.subject.replaceAll('\n', ', '),
          notBeforeMs: certificate.validFromDate.getTime(),
          notAfterMs: certificate.validToDate.getTime(),
        },
      );
    });
    socket.setTimeout(REQUEST_TIMEOUT_MS, () => socket.destroy());
    socket.on('error', () => resolve(undefined));
    socket.on('close', () => resolve(undefined));
  });
}

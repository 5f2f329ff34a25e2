// Collects status, membership, alarms, hashes and server certificates for `binnacle doctor`. It is
// read-only.
import type { KubeadmMember } from '../../operations/kubeadm/member.ts';
import { isEtcdError } from '../../foundation/base/index.ts';
import type { Client, Member, TlsOptions } from '../../foundation/client/index.ts';
import { plainMessageOf } from '../../foundation/client/plain-message.ts';
import {
  auditFailureIn,
  binnacleVersionIn,
  dataCheckIn,
  diskProblemIn,
  rejectionsIn,
  samplesIn,
} from '../../foundation/client/metrics-text.ts';
import { secondaryStatusPath } from '../../foundation/wire/backup-status-files.ts';
import { observeBackup, observeNode } from './backups.ts';
import { readMetrics, readStates } from '../../foundation/client/member-pages.ts';
import { certificatesIn } from './certificates.ts';
import { statusFromMetrics } from './poll.ts';
import { brokenLinksIn } from './links.ts';
import { certificateOf } from './server-certificate.ts';
import { observePlacement } from './member-nodes.ts';
import { observeOwnCluster } from './own-cluster.ts';
import { handshakeErrorOf } from '../../foundation/platform/x509/rejection.ts';
import type { EndpointObservation, Observation } from './observation.ts';

const REQUEST_TIMEOUT_MS = 3_000;
const LOGIN_ERRORS = ['UserEmpty', 'AuthFailed', 'InvalidAuthToken', 'PermissionDenied'] as const;

export interface Connection {
  readonly endpoints: readonly string[];
  readonly tls: TlsOptions | undefined;
  /** Set if the endpoints are those of this control plane node. */
  readonly node?: KubeadmMember | undefined;
  /** The endpoint is that of the member in this pod. */
  readonly isOwnPod?: boolean;
  /** The client certificate is the cluster's own, and not one that the user has chosen. */
  readonly hasOwnCertificate?: boolean;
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
  const secondaryBackup = observeBackup(secondaryStatusPath(options.backupStatusFile) ?? '');
  const node = cluster.node && (await observeNode(cluster.node));
  const [first, own] = await Promise.all([
    observeEndpoints(cluster, endpoints),
    cluster.isOwnPod === true ? observeOwnCluster() : undefined,
  ]);
  const urls = own?.addresses.map((one) => `${new URL(endpoints[0] ?? '').protocol}//${one}`) ?? [];
  // A member that gives no member list, such as a standby's, proves nothing about the others.
  const hasOthers = first.every(({ status }) => status === undefined) && urls.length > 1;
  const given = hasOthers ? await observeEndpoints(cluster, urls) : first;
  const seen = given.some((one) => one.status !== undefined)
    ? await observeAll(cluster, options, given)
    : { endpoints: given, members: [], hasQuorum: false, alarms: [] };
  const placement = await observePlacement(seen.members);
  const promotion = own?.promotion;
  const { hasOwnCertificate = false } = cluster;
  const local = { node, hasOwnCertificate, nowMs: Date.now(), backup, secondaryBackup };
  return { ...seen, ...placement, ...local, promotion };
}

async function observeAll(
  cluster: Connection,
  options: ObserveOptions,
  given: readonly EndpointObservation[],
): Promise<Omit<Observation, 'nowMs' | 'backup'>> {
  // A member that is cut off can have an outdated list, so the others' lists are followed too.
  const all = [...given];
  for (;;) {
    const others = urlsOf(all).filter((url) => all.every(({ endpoint }) => endpoint !== url));
    if (others.length === 0) break;
    all.push(...(await observeEndpoints(cluster, others)));
  }
  const known = new Set(urlsOf(all));
  // A new member has no client URLs until it serves.
  const first = all.filter(
    (one) => known.has(one.endpoint) || (!one.status && one.report !== undefined),
  );
  // Members may advertise names that resolve only inside the cluster, so fall back to the given
  // endpoints.
  const isSilent = first.every((one) => one.status === undefined);
  const asked = isSilent ? [...new Set([...first, ...given])] : first;
  const endpoints = options.withHash ? await withHashes(cluster, asked) : asked;
  const confirmed = all.filter((one) => one.isConfirmed);
  const sources = confirmed.length > 0 ? confirmed : endpoints;
  const [alarms, archive] = await Promise.all([
    alarmsOf(cluster, sources),
    archiveOf(cluster, sources),
  ]);
  return {
    endpoints,
    members: membersIn(all),
    hasQuorum: confirmed.length > 0,
    ...alarms,
    archive,
  };
}

/** A list that a quorum has confirmed, or else that of the member which has applied most. */
function membersIn(endpoints: readonly EndpointObservation[]): readonly Member[] {
  const applied = ({ status }: EndpointObservation): number => status?.raftAppliedIndex ?? 0;
  const lists = endpoints.filter(({ members }) => members !== undefined);
  const newest =
    lists.find((one) => one.isConfirmed) ?? lists.sort((a, b) => applied(b) - applied(a))[0];
  return newest?.members ?? [];
}

const urlsOf = (endpoints: readonly EndpointObservation[]): string[] =>
  membersIn(endpoints).flatMap(({ clientUrls }) => clientUrls);

/** The leader knows most, and members of etcd know nothing. */
async function archiveOf(cluster: Connection, endpoints: readonly EndpointObservation[]) {
  const reachable = endpoints.filter(({ status }) => status !== undefined);
  const leader = reachable.find(({ status }) => status?.leader === status?.header.memberId);
  const endpoint = (leader ?? reachable[0])?.endpoint;
  if (endpoint === undefined) return undefined;
  const query = (client: Client) => client.archive.status({ timeoutMs: REQUEST_TIMEOUT_MS });
  return cluster.withClient(query, [endpoint]).catch(() => undefined);
}

/** Tries a linearizable read through one member, and falls back to its local state. */
async function observeMembers(
  cluster: Connection,
  endpoint: string,
  seen: Promise<EndpointObservation>,
): Promise<Pick<EndpointObservation, 'members' | 'isConfirmed'>> {
  if ((await seen).status === undefined) return {};
  const list = (serializable: boolean) =>
    withEndpoint(cluster, endpoint, (client) =>
      client.cluster.list({ serializable, timeoutMs: REQUEST_TIMEOUT_MS * 2 }),
    ).catch(() => undefined);
  const confirmed = await list(false);
  return {
    members: (confirmed ?? (await list(true)))?.members,
    isConfirmed: confirmed !== undefined,
  };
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
  const reported = observeStates(cluster, endpoint);
  const status = observeStatus(cluster, endpoint, reported);
  const [seen, list, { metrics, ...handshake }, states] = await Promise.all([
    status,
    observeMembers(cluster, endpoint, status),
    // Metrics are served even while every request fails.
    readMetrics(endpoint, cluster.tls, REQUEST_TIMEOUT_MS).then(
      (metrics) => ({ metrics }),
      (error: unknown) => ({ metrics: '', handshakeError: handshakeErrorOf(error) }),
    ),
    reported,
  ]);
  return {
    ...seen,
    ...list,
    ...handshake,
    progress: statusFromMetrics(metrics),
    binnacleVersion: binnacleVersionIn(metrics),
    leaderChanges: samplesIn(metrics, 'etcd_server_leader_changes_seen_total')[0]?.value,
    certificates: certificatesIn(metrics),
    audit: auditFailureIn(metrics),
    brokenLinks: brokenLinksIn(metrics),
    disk: diskProblemIn(metrics),
    rejections: rejectionsIn(metrics),
    // A read has just timed out, so the first report may be from before the fault.
    ...(list.isConfirmed === false ? await observeStates(cluster, endpoint) : states),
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

async function observeStatus(
  cluster: Connection,
  endpoint: string,
  reported: Promise<Pick<EndpointObservation, 'report'>>,
): Promise<EndpointObservation> {
  const beganMs = performance.now();
  const seen = { endpoint, status: undefined, error: undefined, hash: undefined };
  const shown = certificateOf(endpoint, REQUEST_TIMEOUT_MS);
  try {
    const asked = withEndpoint(cluster, endpoint, async (client) => {
      // The first call includes connection setup, so only the second is timed.
      await client.maintenance.status(endpoint, { timeoutMs: REQUEST_TIMEOUT_MS });
      const askedMs = performance.now();
      const response = await client.maintenance.status(endpoint, { timeoutMs: REQUEST_TIMEOUT_MS });
      return { response, tookMs: performance.now() - askedMs };
    });
    // A standby keeps the call waiting until it times out.
    const unlessStandby = reported.then(({ report }) =>
      report?.standby ? Promise.reject(new Error('it is a member of a standby')) : asked,
    );
    const status = await Promise.race([asked, unlessStandby]);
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
      return withEndpoint(cluster, one.endpoint, async (client) => {
        const { maintenance } = client;
        // For a revision that was compacted, a member may return the hash that it kept from that
        // compaction.
        const isCurrent = revisions.every((each) => each === revision);
        const hashed = await maintenance.hashKv(one.endpoint, {
          revision: isCurrent ? 0 : revision,
        });
        const hash =
          hashed.hashRevision > revision
            ? await maintenance.hashKv(one.endpoint, { revision })
            : hashed;
        if (hash.compactRevision <= 0) return { hash };
        const options = { prefix: true, revision, serializable: true };
        const keys = await client.count('', options).catch(() => undefined);
        return { hash, isHashAmbiguous: keys === 0 };
      }).then(
        (found) => ({ ...one, ...found }),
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

// Determines the initial members for a member without a log, whether it bootstraps a new cluster or
// joins one.
import {
  formatId,
  messageOf,
  utf8FromText,
  type ClusterId,
  type Logger,
  type MemberId,
} from '../../foundation/base/index.ts';
import { jsonFromMember, membersFromJson, type ClusterMember } from '../apply/index.ts';
import {
  ConfigError,
  areSameUrls,
  clusterIdOf,
  findAddress,
  memberIdOf,
  parseInitialCluster,
  resolveToSameUrls,
  type FindAddress,
  type ServerConfig,
} from '../server-flags/index.ts';
import { ConfChange, ConfChangeType, Entry, EntryType } from '../../foundation/wire/gen/raft.ts';
import { encode } from '../../foundation/wire/index.ts';
import { PEER_ROUTES } from '../../foundation/wire/peer-routes.ts';
import type { Route } from '../../foundation/wire/route.ts';
import type { Joined } from './joined-file.ts';

/**
 * Sends a GET request to a peer port.
 * @throws Error unless the status is 200
 */
export type PeerGet = (
  url: string,
  route: Route,
) => Promise<{ readonly body: string; readonly clusterId: ClusterId | undefined }>;

export interface BootstrapPlan {
  readonly clusterId: ClusterId;
  readonly localId: MemberId;
  readonly members: readonly ClusterMember[];
  /** The members of the existing cluster, when joining. */
  readonly remotes: readonly ClusterMember[];
  /** Whether a peer knows that a member with this ID has run, so that its state is lost. */
  readonly hasRunBefore?: boolean;
}

/**
 * Plans a new cluster. IDs are derived from the peer URLs and the token.
 * @throws ConfigError
 */
export async function planNewCluster(
  config: ServerConfig,
  initialCluster: string,
  get: PeerGet,
  logger: Logger,
  find = findAddress,
): Promise<BootstrapPlan> {
  const { clusterId, local, members } = plannedCluster(config, initialCluster);
  await assertAdvertised(config, local, initialCluster, find);
  // Query every peer, because a lagging one may not know this member yet.
  const responses = await Promise.all(
    otherUrls(members, local).map((url) => fetchMembers(url, get, logger, 'debug')),
  );
  if (hasRun(local.id, responses)) {
    throw new ConfigError(
      `member ${formatId(local.id)} has already been bootstrapped: the other members know it, but its data directory is empty. Attach the disk that holds its data. If the data is lost, remove the member (member remove ${formatId(local.id)}), add it again (member add), and start it with --initial-cluster-state=existing`,
    );
  }
  return { clusterId, localId: local.id, members, remotes: [] };
}

/** The settings that a member needs to bootstrap a cluster. */
export type ClusterPlan = Pick<ServerConfig, 'name' | 'initialClusterToken' | 'advertisePeerUrls'>;

/**
 * Builds the cluster that `--initial-cluster` describes.
 * @throws ConfigError if this member is not part of it
 */
export function plannedCluster(
  plan: ClusterPlan,
  initialCluster: string,
): { clusterId: ClusterId; local: ClusterMember; members: ClusterMember[] } {
  const members = [...parseInitialCluster(initialCluster)].map(([name, peerUrls]) => ({
    id: memberIdOf(peerUrls, plan.initialClusterToken),
    peerUrls,
    isLearner: false,
    name,
    clientUrls: [],
  }));
  const local = members.find((member) => member.name === plan.name);
  if (local === undefined) {
    throw new ConfigError(
      `--name=${plan.name} is not listed in --initial-cluster=${initialCluster}; use one of its names, or add this member to it`,
    );
  }
  return { clusterId: clusterIdOf(members.map((member) => member.id)), local, members };
}

/**
 * Plans to join a running cluster to which this member has already been added.
 * @throws ConfigError
 */
export async function planJoin(
  config: ServerConfig,
  initialCluster: string,
  get: PeerGet,
  logger: Logger,
  find = findAddress,
): Promise<BootstrapPlan> {
  const { local, members: configured } = plannedCluster(config, initialCluster);
  const others = otherUrls(configured, local);
  const responses = await Promise.all(others.map((url) => fetchMembers(url, get, logger, 'warn')));
  const running = mostCommon(responses);
  if (running === undefined) {
    throw new ConfigError(
      `cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs ${others.join(',')}; check that another member is running and that its peer port is reachable`,
    );
  }
  // With a TLS policy, members may have changed their URL scheme since --initial-cluster was
  // written.
  const sameUrl = config.tlsDir === '' ? (url: string) => url : asPlain;
  const matched = await matchMembers(running.members, configured, sameUrl, find);
  const self = matched.find((member) => member.name === config.name);
  if (self === undefined)
    throw new ConfigError(`member ${config.name} is not part of the running cluster`);
  return {
    clusterId: running.clusterId,
    localId: self.id,
    members: matched,
    remotes: running.members,
    hasRunBefore: hasRun(self.id, responses),
  };
}

/**
 * Plans to continue a join that was interrupted before its first entry. The member already has its
 * ID, so --initial-cluster need not list today's members. Undefined if no peer lists that ID at this
 * member's address.
 */
export async function planResumedJoin(
  config: ServerConfig,
  { clusterId, localId, members }: Joined,
  get: PeerGet,
  logger: Logger,
  find = findAddress,
): Promise<BootstrapPlan | undefined> {
  const local = members.find(({ id }) => id === localId);
  if (!local || !(await resolveToSameUrls(config.advertisePeerUrls, local.peerUrls, find)))
    return undefined;
  const responses = await Promise.all(
    otherUrls(members, local).map((url) => fetchMembers(url, get, logger, 'debug')),
  );
  const running = mostCommon(responses);
  if (running?.clusterId !== clusterId || !running.members.some(({ id }) => id === localId))
    return undefined;
  const hasRunBefore = hasRun(localId, responses);
  return { clusterId, localId, members: running.members, remotes: running.members, hasRunBefore };
}

/** A member publishes its client URLs when it first runs. A lagging peer may not have them yet. */
const hasRun = (localId: MemberId, responses: readonly (RunningCluster | undefined)[]): boolean =>
  responses.some((running) =>
    running?.members.some(({ id, clientUrls }) => id === localId && clientUrls.length > 0),
  );

const asPlain = (url: string): string => url.replace(/^(http|unix)s:/, '$1:');

const otherUrls = (members: readonly ClusterMember[], local: ClusterMember): string[] =>
  members.filter((member) => member !== local).flatMap((member) => member.peerUrls);

/**
 * Checks that the advertised peer URLs match those that the other members have for this one.
 * @throws ConfigError
 */
export async function assertAdvertised(
  { name, advertisePeerUrls }: ClusterPlan,
  local: ClusterMember,
  initialCluster: string,
  find = findAddress,
): Promise<void> {
  if (await resolveToSameUrls(advertisePeerUrls, local.peerUrls, find)) return;
  const known = local.peerUrls.join(',');
  throw new ConfigError(
    `--initial-advertise-peer-urls=${advertisePeerUrls.join(',')} differs from ${known}, which --initial-cluster=${initialCluster} lists for ${name}; use the same URLs in both flags`,
  );
}

interface RunningCluster {
  readonly clusterId: ClusterId;
  readonly members: readonly ClusterMember[];
}

/** Undefined if the peer is unreachable. */
async function fetchMembers(
  url: string,
  get: PeerGet,
  logger: Logger,
  level: 'debug' | 'warn',
): Promise<RunningCluster | undefined> {
  try {
    const { body, clusterId } = await get(url, PEER_ROUTES.members);
    if (clusterId !== undefined) return { clusterId, members: membersFromJson(body) };
  } catch (error) {
    logger[level]('failed to get the member list from a peer', {
      address: url,
      error: messageOf(error),
    });
  }
  return undefined;
}

/**
 * Returns the most common response, because a membership change takes effect once a majority has
 * it. A lagging peer may still list this member's predecessor at the same address, whose ID can
 * never be used again.
 */
function mostCommon(
  responses: readonly (RunningCluster | undefined)[],
): RunningCluster | undefined {
  const clusters = responses.filter((running) => running !== undefined);
  const groups = Map.groupBy(clusters, ({ clusterId, members }) =>
    [clusterId, ...members.map(({ id }) => id).sort()].join(' '),
  );
  return [...groups.values()].sort((a, b) => b.length - a.length)[0]?.[0];
}

/**
 * Assigns the running cluster's IDs to the configured members. As in etcd, every member must be
 * listed.
 */
async function matchMembers(
  running: readonly ClusterMember[],
  configured: readonly ClusterMember[],
  sameUrl: (url: string) => string,
  find: FindAddress,
): Promise<ClusterMember[]> {
  const urlsOf = ({ peerUrls }: ClusterMember): string[] => peerUrls.map(sameUrl);
  if (running.length !== configured.length) {
    throw new ConfigError(
      `error validating peerURLs: member count is unequal: --initial-cluster lists ${configured.length}, but the cluster has ${running.length}: ${running.map((member) => member.peerUrls.join(',')).join(' ')}`,
    );
  }
  const matched: ClusterMember[] = [];
  for (const member of running) {
    let match = configured.find((one) => areSameUrls(urlsOf(one), urlsOf(member)));
    // Resolve names only if there is no literal match.
    for (const one of match === undefined ? configured : []) {
      if (await resolveToSameUrls(urlsOf(one), urlsOf(member), find)) match ??= one;
    }
    if (match === undefined) {
      throw new ConfigError(
        `error validating peerURLs: --initial-cluster lacks member ${formatId(member.id)} at ${member.peerUrls.join(',')}; use the list that "member add" printed`,
      );
    }
    matched.push({ ...match, id: member.id, isLearner: member.isLearner });
  }
  return matched;
}

/** The entry that adds the member at position `at` of a new cluster. */
export function bootstrapEntry(member: ClusterMember, at: number): Entry {
  const change = ConfChange.create({
    type: ConfChangeType.ConfChangeAddNode,
    nodeId: member.id,
    context: utf8FromText(jsonFromMember(member)),
  });
  const data = encode(ConfChange, change);
  return Entry.create({ type: EntryType.EntryConfChange, term: 1, index: at + 1, data });
}

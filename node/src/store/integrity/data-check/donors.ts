// Finds the members that a damaged one can copy a database from.
import { dataPaths, parseInitialCluster } from '../../server-flags/index.ts';
import { v2ContentOf, type ClusterMember } from '../../apply/index.ts';
import { SnapshotFiles } from '../../storage/index.ts';
import { surveyMembership } from '../files/disk-survey.ts';
import { membersOnDisk } from '../stale-disk-check/known-members.ts';
import type { OwnLog, InstallDeps } from './install.ts';

export interface DonorDeps extends InstallDeps {
  /** Running members that may have joined after this disk was last written. */
  readonly knownPeers?: readonly ClusterMember[] | undefined;
}

/**
 * The peer URLs of the other members, for a member that is not running.
 * @param chosen the name or peer URL of the only member to use, or empty
 */
export async function donorUrls(deps: DonorDeps, log: OwnLog, chosen: string): Promise<string[]> {
  const { config, knownPeers = [] } = deps;
  const { clusterId, nodeId: localId } = log.ids;
  const stored = await surveyMembership(deps, dataPaths(config).database, { clusterId, localId })
    .then((membership) => membership.list())
    .catch(() => []);
  const members = [...knownPeers, ...stored, ...membersOnDisk([], 0, log)];
  const configured = parseInitialCluster(config.initialCluster);
  if (chosen !== '')
    return [
      ...(members.find(({ name }) => name === chosen)?.peerUrls ??
        configured.get(chosen) ?? [chosen]),
    ];
  const own = members.filter(({ id }) => id === localId).flatMap(({ peerUrls }) => peerUrls);
  // The member list in the database may be the part that is damaged.
  const urls = new Set([
    ...members.flatMap(({ peerUrls }) => peerUrls),
    ...(stored.length === 0 ? await urlsAtSnapshot(deps, log) : []),
    ...[...configured.values()].flat(),
  ]);
  return [...urls].filter((url) => ![...config.advertisePeerUrls, ...own].includes(url));
}

function urlsAtSnapshot({ config, world, logger }: DonorDeps, log: OwnLog): Promise<string[]> {
  return new SnapshotFiles(world.disk, dataPaths(config).snapDir, logger)
    .load(log.start)
    .then((snapshot) => (snapshot === undefined ? [] : v2ContentOf(snapshot.data).members))
    .then((members) => members.flatMap(({ peerUrls }) => peerUrls))
    .catch(() => []);
}

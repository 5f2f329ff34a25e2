// Finds out which of the backups at a destination are those of a running cluster. The same flags
// give the same cluster ID, so its installation and its data are compared too.
import { randomBytes } from 'node:crypto';
import { GrpcStatus, formatId, isEtcdError } from '../../foundation/base/index.ts';
import { statusOf } from '../../foundation/client/errors.ts';
import type { Client } from '../../foundation/client/index.ts';
import { openClient, type ClusterAccess } from '../cluster-access/index.ts';
import type { OriginResponse } from '../../foundation/wire/gen/archive.ts';
import { isInDrill, provenanceOf } from './archive/promotions.ts';
import { loadArchive } from './archive/catalog.ts';
import { acceptanceOf, type Catalog } from './catalog.ts';
import type { Destination } from './destinations/destination.ts';
import { BackupError, unlessImmutable } from './errors.ts';
import { Lineages, type Identity, type Instance } from './lineage.ts';
import { isHashConclusive, type Manifest } from './manifest.ts';
import { isOwnedBy, type Owner } from './owner.ts';
import { contentMark, surveyMembers, type SourceMember } from './source.ts';

const REQUEST_TIMEOUT_MS = 10_000;

export interface Identified {
  readonly identity: Identity;
  /** The last backup of an earlier, unrelated cluster with this name. */
  readonly replaces: string | undefined;
  readonly isEmpty: boolean;
  /** Undefined if the member is too old to report it. */
  readonly isAuthEnabled: boolean | undefined;
}

/** @throws as `identify` */
export async function identifyCluster(access: ClusterAccess, catalog: Catalog) {
  using client = openClient(access);
  return await identify(client, catalog, access);
}

/**
 * @param accepts links the cluster to all others of its name
 * @throws BackupError Source; the errors of the client
 */
export async function identify(
  client: Client,
  catalog: Catalog,
  owner: Owner,
  accepts = false,
): Promise<Identified> {
  const member = mostCurrent(await surveyMembers(client));
  // Without it, a link can only be missing, and the next backup adds it.
  const origin = await originOf(client, member).catch(() => undefined);
  requirePrimary(origin);
  const provenance = origin && provenanceOf(origin);
  const installation = provenance?.installation?.id;
  const clusterId = formatId(member.status.header.clusterId);
  const known = new Lineages(catalog, owner);
  const { same, copied } = await compare(client, member, known, installation);
  const isTaken = known.instances.some(({ id }) => id === clusterId);
  const promotedFrom = provenance?.promotion?.sourceId;
  const found = {
    clusterId,
    instance: same?.id ?? (isTaken ? `${clusterId}-${randomBytes(3).toString('hex')}` : clusterId),
    installation,
    follows: accepts ? known.instances.map(({ id }) => id) : copied.map(({ id }) => id),
    formerMembers: origin?.formerMembers ?? [],
    ...(promotedFrom && { promotedFrom }),
    ...(same && { since: new Date(same.sinceMs).toISOString() }),
  };
  const lineages = new Lineages(catalog, owner, found);
  const own = lineages.running!;
  const lineage = lineages.lineageOf(own);
  // Every link is stored again, because the backups that prove it expire.
  const follows = [...lineage.slice(1).map(({ id }) => id), ...(accepts ? [clusterId] : [])];
  const startMs = Math.min(...lineage.map(({ sinceMs }) => sinceMs));
  const earlier = lineages.unrelatedTo(own).find(({ sinceMs }) => sinceMs < startMs);
  return {
    identity: { ...found, follows },
    replaces: earlier && lastOf(earlier).name,
    isEmpty: member.status.header.revision <= 1,
    isAuthEnabled: origin?.isAuthEnabled,
  };
}

/**
 * A cluster that has stepped down rejects reads with an error that the client would retry for ever.
 * @throws BackupError Refused
 */
export function requirePrimary(origin: OriginResponse | undefined): void {
  if (origin !== undefined && isInDrill(provenanceOf(origin)))
    throw new BackupError(
      'Refused',
      "the cluster is a standby in a drill, so it can be neither backed up nor restored: its data would pass for the primary's. To keep that data, run 'binnacle ctl snapshot save'",
    );
  if (!origin?.steppedDownFor) return;
  throw new BackupError(
    'Refused',
    `the cluster has stepped down for ${origin.steppedDownFor}, so it can be neither backed up nor restored. Its archive has all of its writes. Use its successor, or see docs/tasks/standby.md`,
  );
}

/** The leader, if there is one. */
export function mostCurrent(members: readonly SourceMember[]): SourceMember {
  const leader = members.find(({ role }) => role === 'leader');
  return leader ?? members.toSorted((a, b) => b.appliedIndex - a.appliedIndex)[0]!;
}

/** Needs no quorum. Undefined if the member runs etcd. */
export function originOf(
  client: Client,
  { endpoint }: SourceMember,
): Promise<OriginResponse | undefined> {
  return client.archive
    .origin({ endpoint, timeoutMs: REQUEST_TIMEOUT_MS })
    .catch((error: unknown): undefined => {
      if (statusOf(error) !== GrpcStatus.Unimplemented) throw error;
    });
}

const lastOf = ({ backups }: Instance): Manifest =>
  backups.find(({ failed }) => failed === null) ?? backups[0]!;

/** The instance that the member belongs to, or else those whose whole history it has. */
async function compare(
  client: Client,
  member: SourceMember,
  known: Lineages,
  installation: string | undefined,
) {
  const id = formatId(member.status.header.clusterId);
  const possible: Instance[] = [];
  const isForeign = (one: Instance): boolean =>
    installation !== undefined && ![installation, undefined].includes(one.installation);
  // The history of an empty cluster is the start of every other one, so it is tried last.
  const candidates = known.instances
    .filter((one) => one.clusterId === id && !isForeign(one))
    .toSorted((a, b) => Number(b.hasData) - Number(a.hasData));
  for (const one of candidates) {
    if (!one.hasData && possible.length > 0) break;
    const holds = !one.hasData || (await holdsDataOf(client, member, lastOf(one)));
    const isInstalled = installation !== undefined && one.installation === installation;
    if (holds ?? isInstalled) return { same: one, copied: [] };
    if (holds === undefined) possible.push(one);
  }
  const [newest] = possible;
  if (newest && possible.every((one) => known.lineageOf(newest).includes(one)))
    return { same: newest, copied: [] };
  const copied: Instance[] = [];
  for (const one of known.latest().filter(({ hasData }) => hasData)) {
    if (candidates.includes(one)) continue;
    // Another installation with the same cluster ID has kept or copied the volumes.
    const holds = await holdsDataOf(client, member, lastOf(one));
    if (holds ?? one.clusterId === id) copied.push(one);
  }
  return { same: undefined, copied };
}

/** Undefined if a compaction has made the hashes incomparable. */
async function holdsDataOf(client: Client, member: SourceMember, { content }: Manifest) {
  try {
    const mark = await contentMark(client, member.endpoint, content.revision);
    const { hash, keys, compactRevision } = mark;
    if (keys !== content.keys) return false;
    const isComparable =
      compactRevision === content.compactRevision && compactRevision < content.revision;
    if (!isComparable) return undefined;
    return hash === content.hash || (isHashConclusive(content) ? false : undefined);
  } catch (error) {
    // Only the leader is known to be ahead of every backup that has been listed.
    return isEtcdError(error, 'FutureRev') && member.role === 'leader' ? false : undefined;
  }
}

/**
 * Marks the other clusters of this name as replaced.
 * @param instance the accepted cluster
 * @throws BackupError Destination
 */
export async function acceptNewCluster(
  destination: Destination,
  owner: Owner,
  instance?: string,
): Promise<void> {
  const catalog = await loadArchive(destination, { budget: 0 });
  const { backups, timelines } = catalog;
  const others = new Lineages(catalog, owner).instances.filter(({ id }) => id !== instance);
  const names = [
    ...(instance === undefined ? [] : others.map((one) => one.backups[0]!.name)),
    ...backups.flatMap((one) => (isOwnedBy(one, owner) && one.replaces) || []),
    ...timelines.flatMap((one) =>
      isOwnedBy(one, owner) && one.reason === 'unrelated' ? one.id : [],
    ),
  ];
  for (const name of new Set(names))
    await unlessImmutable(destination.put(acceptanceOf(name), Buffer.from('\n')));
}

// Tells apart the clusters that back up under one name. A lineage is a cluster together with those
// that a restore or `backup accept` links to it. Nothing selects or deletes a backup of another
// lineage. docs/design/backup.md has the rules.
import type { Timeline } from './archive/timeline.ts';
import type { Catalog } from './catalog.ts';
import { dateMsOf } from './dates.ts';
import { BackupError } from './errors.ts';
import { instanceOf, type Lineage, type Manifest } from './manifest.ts';
import { backupsToChooseFrom, isOwnedBy, ownerText, type Owner } from './owner.ts';

/** A cluster that was there first, and outlived a copy by this much, is the original. */
const OUTLIVED_MS = 24 * 3_600_000;

/** A running cluster. */
export interface Identity extends Lineage {
  readonly clusterId: string;
}

/** The cluster that a backup was taken of. */
export function identityOf(backup: Manifest): Identity {
  const { lineage, cluster } = backup;
  return { follows: [], ...lineage, instance: instanceOf(backup), clusterId: cluster.id };
}

/** One cluster from its bootstrap or restore until its end. */
export interface Instance {
  readonly id: string;
  readonly clusterId: string;
  /** Undefined in older records, and for the backups of members started by hand. */
  readonly installation: string | undefined;
  /** Newest first. Empty for a running cluster that has none yet. */
  readonly backups: readonly Manifest[];
  readonly links: readonly Lineage[];
  readonly sinceMs: number;
  readonly untilMs: number;
  /** Whether anything was ever written to it. */
  readonly hasData: boolean;
}

type WithTimelines = Catalog & { readonly timelines?: readonly Timeline[] };

/** The clusters that have used one name at a destination. */
export class Lineages {
  /** Newest first. */
  readonly instances: readonly Instance[];
  /** Set if a running cluster was given. */
  readonly running: Instance | undefined;
  private readonly catalog: WithTimelines;
  private readonly owner: Owner;

  constructor(catalog: WithTimelines, owner: Owner, running?: Identity) {
    this.catalog = catalog;
    this.owner = owner;
    // An imported file shows nothing about any cluster.
    const own = catalog.backups.filter((one) => isOwnedBy(one, owner) && one.reason !== 'imported');
    const groups = Map.groupBy(own, instanceOf);
    if (running && !groups.has(running.instance)) groups.set(running.instance, []);
    this.instances = [...groups].map(([id, backups]) =>
      this.instance(id, backups, id === running?.instance ? running : undefined),
    );
    this.running = this.instances.find(({ id }) => id === running?.instance);
  }

  lineageOf(instance: Instance): Instance[] {
    const found = [instance];
    for (const one of found)
      for (const other of this.instances)
        if (!found.includes(other) && (isLinked(one, other) || isLinked(other, one)))
          found.push(other);
    return found;
  }

  /** The instances with data that nothing links to this one. */
  unrelatedTo(instance: Instance): Instance[] {
    const lineage = this.lineageOf(instance);
    return this.instances.filter((one) => one.hasData && !lineage.includes(one));
  }

  /**
   * The instance and its predecessors. A copy that ran alongside its original is neither, and the
   * backups do not show which of two such clusters a later one continues.
   */
  ancestryOf(instance: Instance): Instance[] {
    const earlier = this.lineageOf(instance).filter((one) => this.precedes(one, instance));
    const isAlone = (one: Instance): boolean =>
      earlier.every(
        (other) => other === one || this.precedes(one, other) || this.precedes(other, one),
      );
    const isCertain = (one: Instance) =>
      isSameInstallation(one, instance) || isRestoredAs(one, instance) || this.isAccepted(one);
    return [instance, ...earlier.filter((one) => isCertain(one) || isAlone(one))];
  }

  /**
   * Leaves out the cluster that `instance` was promoted from, and the earlier ones. They are here
   * only if both sites have the same name and destination.
   */
  withoutSource(instances: readonly Instance[], { links }: Instance): Instance[] {
    const source = instances.find(({ clusterId }) =>
      links.some((one) => one.promotedFrom === clusterId),
    );
    return instances.filter((one) => source === undefined || this.precedes(source, one));
  }

  /** The instances that no other one has succeeded. Empty ones count only if all are empty. */
  latest(among = this.instances): Instance[] {
    const stored = among.filter(({ backups }) => backups.length > 0);
    const last = stored.filter((one) =>
      this.lineageOf(one).every((other) => !stored.includes(other) || !this.precedes(one, other)),
    );
    const withData = last.filter((one) => this.lineageOf(one).some(({ hasData }) => hasData));
    return withData.length > 0 ? withData : last.slice(0, 1);
  }

  /** The catalog without what belongs to the other instances of this name. */
  narrowed<T extends WithTimelines>(catalog: T, kept: readonly Instance[]): T {
    const others = this.instances.filter((one) => !kept.includes(one));
    const dropped = new Set(others.flatMap(({ backups }) => backups.map(({ name }) => name)));
    const isShared = others.some(({ hasData }) => hasData);
    const backups = catalog.backups.filter(
      (one) =>
        !dropped.has(one.name) &&
        !(isShared && one.reason === 'imported' && isOwnedBy(one, this.owner)),
    );
    const timelines = catalog.timelines?.filter(
      (timeline) =>
        kept.some((one) => this.isOf(timeline, one)) ||
        !others.some((one) => this.isOf(timeline, one)),
    );
    return { ...catalog, backups, ...(timelines && { timelines }) };
  }

  timelinesOf(instance: Pick<Instance, 'id' | 'clusterId'>): Timeline[] {
    return (this.catalog.timelines ?? []).filter((timeline) => this.isOf(timeline, instance));
  }

  precedes(earlier: Instance, later: Instance): boolean {
    if (earlier === later || earlier === this.running || isRestoredAs(later, earlier)) return false;
    if (isRestoredAs(earlier, later)) return true;
    if (this.isAccepted(earlier) !== this.isAccepted(later)) return this.isAccepted(earlier);
    return earlier.untilMs < later.sinceMs;
  }

  /** Whether `backup accept` has replaced the instance, and it has taken no backup since. */
  private isAccepted({ backups: [newest] }: Instance): boolean {
    return newest !== undefined && this.catalog.accepted?.has(newest.name) === true;
  }

  private isOf(timeline: Timeline, { id, clusterId }: Pick<Instance, 'id' | 'clusterId'>): boolean {
    const base = timeline.bases.at(-1);
    if (!isOwnedBy(timeline, this.owner)) return false;
    return base === undefined ? timeline.cluster.id === clusterId : instanceOf(base) === id;
  }

  private instance(id: string, backups: Manifest[], running: Identity | undefined): Instance {
    const clusterId = running?.clusterId ?? backups[0]!.cluster.id;
    const stored = backups.flatMap(({ lineage, failed }) => (failed === null && lineage) || []);
    const links = [...stored, ...(running ? [running] : [])];
    const datesMs = backups.map((one) => dateMsOf(this.catalog, one));
    const startsMs = links.flatMap(({ since }) => (since === undefined ? [] : Date.parse(since)));
    const hasData =
      backups.some(({ content }) => content.revision > 1) ||
      this.timelinesOf({ id, clusterId }).some(({ end }) => end.revision > 1);
    const sinceMs = Math.min(...datesMs, ...startsMs);
    const untilMs = Math.max(...datesMs);
    const installation = links.find((one) => one.installation)?.installation;
    return { id, clusterId, installation, backups, links, sinceMs, untilMs, hasData };
  }
}

const isSameInstallation = (a: Instance, b: Instance): boolean =>
  a.installation !== undefined && a.installation === b.installation;

function isLinked(later: Instance, earlier: Instance): boolean {
  // An older manifest records only that its cluster was unrelated; see catalog.ts.
  const isUnmarked = ({ backups }: Instance) => backups.some(({ lineage }) => !lineage);
  // An installation without persistent volumes can also start empty again.
  const isRestored = later.links.some(({ formerMembers = [] }) => formerMembers.length > 0);
  return (
    (isRestored && isSameInstallation(earlier, later) && earlier.untilMs < later.sinceMs) ||
    isRestoredAs(earlier, later) ||
    (isUnmarked(later) && isUnmarked(earlier)) ||
    later.links.some(
      ({ follows, formerMembers = [] }) =>
        follows.includes(earlier.id) ||
        earlier.backups.some(({ member }) => formerMembers.includes(member.id)),
    )
  );
}

const isRestoredAs = (earlier: Instance, later: Instance): boolean =>
  earlier.backups.some(({ restore }) => restore?.clusterId === later.clusterId);

/**
 * What a cluster may delete. Without a running cluster, that is known only if the name has one
 * lineage; otherwise the result is undefined.
 */
export function deletable(catalog: Catalog, owner: Owner, running?: Identity): Catalog | undefined {
  const lineages = new Lineages(catalog, owner, running);
  const [own, ...others] = lineages.running ? [lineages.running] : lineages.latest();
  if (others.length > 0) return undefined;
  if (own === undefined) return catalog;
  return lineages.narrowed(catalog, lineages.withoutSource(lineages.ancestryOf(own), own));
}

export interface LineageChoice {
  readonly owner?: Owner | undefined;
  /** The cluster that is restored, unless it is new or empty. */
  readonly running?: Identity | undefined;
  readonly time?: Date;
  readonly revision?: number;
}

/**
 * What a restore may select without being given a backup or a timeline.
 * @throws BackupError Refused if that would be a guess; NotFound
 */
export function selectable<T extends WithTimelines>(
  catalog: T,
  { owner, running, time, revision }: LineageChoice,
  label: string,
): T {
  const [newest] = backupsToChooseFrom(catalog.backups, owner, label);
  if (newest === undefined) return catalog;
  const lineages = new Lineages(catalog, newest.cluster, running);
  const refuse = (problem: string, candidates: readonly Instance[]): never => {
    const offers = candidates.map((one) => offerOf(lineages, one)).join(', or ');
    throw new BackupError(
      'Refused',
      `cannot choose a backup of ${ownerText(newest.cluster)} at ${label}: ${problem}. Select ${offers}. Give each cluster its own name, or run 'binnacle backup accept' for the one that replaces the others`,
    );
  };
  const own = lineages.running;
  if (own !== undefined && own.backups.length > 0) {
    const ancestry = lineages.ancestryOf(own);
    const startMs = Math.min(...ancestry.map(({ sinceMs }) => sinceMs));
    // The operator may want the data of a cluster that this one has replaced.
    const replaced = lineages.unrelatedTo(own).filter(({ untilMs }) => untilMs < startMs);
    if (replaced.length > 0 && time === undefined && revision === undefined)
      refuse('the newest belongs to a new cluster that did not start from the earlier data', [
        ...lineages.latest(replaced),
        own,
      ]);
    return lineages.narrowed(catalog, ancestry);
  }
  const latest = lineages.latest(own && lineages.lineageOf(own));
  const [first, ...others] = latest.toSorted((a, b) => a.sinceMs - b.sinceMs);
  if (first === undefined) {
    const unrelated = lineages.latest();
    if (unrelated.length === 0) return catalog;
    return refuse('the running cluster was not restored from any of them', unrelated);
  }
  const lineage = lineages.lineageOf(first);
  if (others.some((one) => !lineage.includes(one)))
    refuse(`${latest.length} unrelated clusters have used that name`, latest);
  // Timelines show more precisely which clusters ran at the same time.
  if (latest.every((one) => lineages.timelinesOf(one).length > 0))
    return lineages.narrowed(catalog, lineage);
  if (others.some(({ untilMs }) => first.untilMs - untilMs < OUTLIVED_MS))
    refuse(`${latest.length} clusters have used that name at the same time`, latest);
  return lineages.narrowed(catalog, lineages.ancestryOf(first));
}

function offerOf(lineages: Lineages, instance: Instance): string {
  const { backups, clusterId } = instance;
  const backup = backups.find(({ verified }) => verified !== null) ?? backups[0]!;
  const timeline = lineages.timelinesOf(instance).findLast(({ ranges }) => ranges.length > 0);
  const flag = timeline ? `--timeline=${timeline.id}` : `--name=${backup.name}`;
  return `${flag} (cluster ID ${clusterId}, member ${backup.member.name})`;
}

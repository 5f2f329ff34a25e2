// Builds the per-prefix usage report: current sizes, and activity since the member started.
import { bytesFromLatin1, present, type World } from '../../../foundation/base/index.ts';
import type { StoredSize } from '../../storage/index.ts';
import type { Watcher } from '../../watch/index.ts';
import { PrefixUse } from '../../../foundation/wire/gen/usage.ts';
import type { PrefixActivity, PrefixCounts } from './prefix-activity.ts';
import { sizeOfPrefix, type SizedStore } from './prefix-sizes.ts';
import { MAX_PREFIXES, bytesOf, PrefixSurveys, type Survey } from './prefix-survey.ts';
import { isFullDepth, parentOf, prefixOf } from './prefixes.ts';

const NOTHING: StoredSize = { keys: 0, liveBytes: 0, historyBytes: 0 };

export type Watched = Pick<Watcher, 'events'> & { readonly options: { readonly key: string } };

interface WatchedCounts {
  watchers: number;
  events: number;
}

export interface PrefixReport {
  /** Largest first. */
  readonly prefixes: PrefixUse[];
  /** Totals of all prefixes that are not listed. */
  readonly other: PrefixUse;
}

export class PrefixReports {
  private readonly store: SizedStore;
  private readonly activity: PrefixActivity;
  private readonly depth: number;
  private readonly surveys: PrefixSurveys;

  constructor(
    store: SizedStore,
    activity: PrefixActivity,
    depth: number,
    { clock }: Pick<World, 'clock'>,
  ) {
    this.store = store;
    this.activity = activity;
    this.depth = depth;
    this.surveys = new PrefixSurveys(store, depth, clock);
  }

  /**
   * @param watchers all open watchers
   * @param limit the maximum number of prefixes, or 0 for all that are tracked
   */
  async make(watchers: Iterable<Watched>, limit = 0): Promise<PrefixReport> {
    const survey = await this.surveys.current();
    const counts = new Map([...this.activity.all()].map((one) => [one.prefix, one]));
    const watched = this.watchedBy(watchers);
    const sizes = this.sizesNow(survey, [...counts.keys(), ...watched.keys()]);
    const all = [...sizes].map(([prefix, size]) =>
      useOf(prefix, size, counts.get(prefix), watched.get(prefix)),
    );
    all.sort(byBytes);
    const other = useOf('', sizeOfPrefix(this.store, ''), this.activity.other);
    const prefixes = all.slice(0, Math.min(limit || MAX_PREFIXES, MAX_PREFIXES));
    for (const use of prefixes) subtractSize(other, use);
    for (const use of all.slice(prefixes.length)) addActivity(other, use);
    return { prefixes, other };
  }

  private watchedBy(watchers: Iterable<Watched>): Map<string, WatchedCounts> {
    const watched = new Map<string, WatchedCounts>();
    for (const { options, events } of watchers) {
      const prefix = prefixOf(options.key, this.depth);
      const counts = watched.get(prefix) ?? { watchers: 0, events: 0 };
      watched.set(prefix, counts);
      counts.watchers++;
      counts.events += events;
    }
    return watched;
  }

  /**
   * A full-depth prefix is measured exactly. For a shorter one, the sizes of the longer prefixes
   * under it are subtracted. That requires knowing all of them, so if the survey is incomplete its
   * figures are used instead.
   */
  private sizesNow(survey: Survey, active: Iterable<string>): Map<string, StoredSize> {
    const prefixes = new Set([...survey.sizes.keys(), ...active]);
    const ranges = new Map<string, StoredSize>();
    for (const prefix of prefixes) ranges.set(prefix, sizeOfPrefix(this.store, prefix));
    const sizes = new Map<string, StoredSize>();
    for (const [prefix, range] of ranges) {
      const isKnown = survey.isComplete || isFullDepth(prefix, this.depth);
      sizes.set(prefix, { ...(isKnown ? range : (survey.sizes.get(prefix) ?? NOTHING)) });
    }
    if (!survey.isComplete) return sizes;
    for (const [prefix, range] of ranges) {
      const parent = parentOf(prefix, ranges);
      if (parent !== undefined)
        subtractSize(present(sizes.get(parent), 'every prefix has a size'), range);
    }
    return sizes;
  }
}

function useOf(
  prefix: string,
  size: StoredSize,
  counts: PrefixCounts | undefined,
  watched?: WatchedCounts,
): PrefixUse {
  return PrefixUse.create({
    prefix: bytesFromLatin1(prefix),
    ...size,
    writes: counts?.writes ?? 0,
    reads: counts?.reads ?? 0,
    watchers: watched?.watchers ?? 0,
    events: (counts?.events ?? 0) + (watched?.events ?? 0),
    leaseRenewals: counts?.leaseRenewals ?? 0,
  });
}

const byBytes = (a: PrefixUse, b: PrefixUse): number =>
  bytesOf(b) - bytesOf(a) || b.writes + b.reads - (a.writes + a.reads);

/** Clamps at zero, because the surveyed size can be slightly out of date. */
function subtractSize(from: StoredSize, size: StoredSize): void {
  from.keys = Math.max(0, from.keys - size.keys);
  from.liveBytes = Math.max(0, from.liveBytes - size.liveBytes);
  from.historyBytes = Math.max(0, from.historyBytes - size.historyBytes);
}

function addActivity(to: PrefixUse, use: PrefixUse): void {
  to.writes += use.writes;
  to.reads += use.reads;
  to.watchers += use.watchers;
  to.events += use.events;
  to.leaseRenewals += use.leaseRenewals;
}

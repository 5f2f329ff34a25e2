// The archiver's part in a move to a standby. It makes its cluster step down when that is
// configured or when the cluster has been replaced, and announces its cluster's own promotion.
import { TIMESTAMP_INTERVAL_MS } from '../../../store/apply/index.ts';
import {
  successorIn,
  tokenProblem,
  type NamedInstallation,
} from '../../../foundation/base/index.ts';
import { IGNORES_TOKEN } from '../../../foundation/client/archive-summary.ts';
import { ownerText } from '../owner.ts';
import type { TimelineRecord } from './base-link.ts';
import { pointIn, type ArchiveContext } from './context.ts';
import { Job } from './job.ts';
import { Promotions, announce, isOwn, provenanceOf, supersedingOf } from './promotions.ts';

/** The destination is checked this often while the cluster is written to, and while it is idle. */
const BUSY_INTERVAL_MS = 5_000;
const IDLE_INTERVAL_MS = 5 * 60_000;

export class Succession {
  /** As of the last check. */
  hasSteppedDown = false;
  private readonly context: ArchiveContext;
  private readonly timeline: TimelineRecord;
  private readonly upload: (index: number) => void;
  private readonly promotions = new Promotions();
  private readonly checking: Job;
  private readonly steppingDown: Job;
  private checked = { atMs: -Infinity, index: 0 };
  private isRequested = false;
  private hasRejected = false;

  /** @param upload makes the archiver upload at once, at least up to that index */
  constructor(context: ArchiveContext, timeline: TimelineRecord, upload: (index: number) => void) {
    this.timeline = timeline;
    this.context = context;
    this.upload = upload;
    this.checking = new Job(context, 'looking for a promoted standby', BUSY_INTERVAL_MS);
    this.steppingDown = new Job(context, 'stepping down', BUSY_INTERVAL_MS);
  }

  get error(): string {
    return this.steppingDown.error;
  }

  /**
   * @param index how far the log is archived; undefined while uploads fail
   * @param isRestorable a standby can reach that index, so a step-down leads to a promotion
   */
  maintain(index: number | undefined, isRestorable: boolean): void {
    const { clock, settings } = this.context;
    const intervalMs = index === this.checked.index ? IDLE_INTERVAL_MS : BUSY_INTERVAL_MS;
    if (clock.monotonicMs() >= this.checked.atMs + intervalMs)
      this.checking.start(() => this.check(index ?? 0));
    const token = settings.stepDownFor;
    if (token !== undefined && isRestorable && !this.isRequested)
      this.steppingDown.start(() => this.stepDownFor(token));
  }

  private async stepDownFor(token: string): Promise<void> {
    const { source, key } = this.context;
    const { timeline } = this;
    const origin = await source.origin();
    const { installation, clusterId } = provenanceOf(origin);
    // The archiver is about to notice that it needs another timeline.
    if (clusterId !== timeline.cluster.id) return;
    const successor = successorIn(token);
    // Both sites may have the same settings.
    const isOwnToken = successor !== undefined && successor.id === installation?.id;
    if (origin.steppedDownFor === '' && !isOwnToken) {
      const archive = { timeline: timeline.id, keyId: (await key())?.id ?? '' };
      const problem = tokenProblem(token, archive);
      if (successor === undefined || problem !== '') return this.reject(problem);
      await this.stepDown(successor, false);
    }
    this.isRequested = true;
  }

  private async reject(problem: string): Promise<never> {
    const { source, settings } = this.context;
    // The standby of an idle cluster would not meet a new key, and renew its token, for minutes.
    if (!this.hasRejected) {
      const response = await source.report({ holdMs: settings.holdMs, wantsTimestamp: true });
      this.upload(pointIn(response).index);
    }
    this.hasRejected = true;
    throw new Error(`${IGNORES_TOKEN}, because ${problem}`);
  }

  private async stepDown({ name, id }: NamedInstallation, isSuperseded: boolean): Promise<void> {
    const { source, note, clock } = this.context;
    await source.stepDown({ successor: name, successorId: id ?? '', isSuperseded });
    this.hasSteppedDown = true;
    note(
      isSuperseded
        ? `the cluster has stopped serving, because ${name} was promoted in its place`
        : `the cluster has stepped down for ${name}`,
    );
    // By then, a timestamp follows the entry.
    clock.after(TIMESTAMP_INTERVAL_MS * 1.5, () => this.upload(0));
  }

  private async check(index: number): Promise<void> {
    const { destination, source, owner, clock } = this.context;
    const atMs = clock.monotonicMs();
    const found = await this.promotions.list(destination);
    const origin = await source.origin();
    const hasSteppedDown = origin.steppedDownFor !== '';
    this.hasSteppedDown ||= hasSteppedDown;
    const cluster = { ...provenanceOf(origin), name: ownerText(owner) };
    const own = isOwn(cluster.promotion, cluster) ? cluster.promotion : undefined;
    if (own !== undefined && own.kind !== 'detached' && !found.some(({ id }) => id === own.id))
      await announce(destination, own);
    const newer = supersedingOf(found, cluster);
    if (newer !== undefined && !hasSteppedDown)
      await this.stepDown({ name: newer.cluster, id: newer.installation }, true);
    this.checked = { atMs, index };
  }
}

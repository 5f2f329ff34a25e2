// Decides whether this node runs the archiver. The leader's node does, and another node steps in if
// the archive is neglected. Two archivers are safe but cost twice the requests, so the nodes need
// no lock.

/** What a node knows while its member has a leader. */
export interface NodeView {
  readonly term: number;
  /** 0 on the leader's node, and 1, 2, … on the others, in an order that all agree on. */
  readonly rank: number;
  /** An archiver has recently reported to the leader, without an error. */
  readonly isArchiving: boolean;
}

/** Multiplied by the rank, so that only one node steps in. */
export const TAKEOVER_MS = 15_000;
/** How long the old leader's archiver continues, so that an election leaves no pause. */
export const HANDOVER_MS = 15_000;

export class ArchiverDuty {
  /** The term in which this node took the duty; undefined while it stands by. */
  private term: number | undefined;
  private handoverSinceMs: number | undefined;
  private neglectedSinceMs: number | undefined;

  /** @param view undefined without a leader, when nothing changes */
  isOnDuty(view: NodeView | undefined, nowMs: number): boolean {
    if (view === undefined) this.neglectedSinceMs = undefined;
    else if (view.rank === 0) this.setTerm(view.term);
    else if (this.term === undefined) this.standBy(view, nowMs);
    else if (this.term !== view.term) {
      this.handoverSinceMs ??= nowMs;
      if (nowMs - this.handoverSinceMs >= HANDOVER_MS) this.setTerm(undefined);
    }
    return this.term !== undefined;
  }

  private standBy({ term, rank, isArchiving }: NodeView, nowMs: number): void {
    this.neglectedSinceMs = isArchiving ? undefined : (this.neglectedSinceMs ?? nowMs);
    if (nowMs - (this.neglectedSinceMs ?? nowMs) >= rank * TAKEOVER_MS) this.setTerm(term);
  }

  private setTerm(term: number | undefined): void {
    this.term = term;
    this.handoverSinceMs = undefined;
    this.neglectedSinceMs = undefined;
  }
}

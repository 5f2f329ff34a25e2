// The next step of a standby's member, as a pure function of its phase and the cluster's state.
//
//   starting ──► following ◄──► offering
//       └────────────┴──────────────┴──► ending
//
// A member that restarts with a listed copy, or promotes its own data, starts offering at once.
import type { CopyPosition, StandbyState } from '../standby-state/index.ts';
import {
  comparePositions,
  furthestOf,
  isForcedDue,
  type Request,
  type StandbySettings,
} from './role.ts';

export type Phase =
  /** The data directory may still contain a primary's data. */
  | { readonly kind: 'starting' }
  /** The only phase in which the copy changes. */
  | { readonly kind: 'following' }
  | Offering
  /** The copy is being installed or closed. */
  | { readonly kind: 'ending' };

/** The state may list this position, so the copy must not change. */
export interface Offering {
  readonly kind: 'offering';
  readonly position: CopyPosition;
  readonly sinceMs: number;
}

export interface Situation {
  readonly name: string;
  readonly phase: Phase;
  readonly state: StandbyState;
  readonly request: Request | undefined;
  /** The request may promote this member's copy. */
  readonly qualifies: boolean;
  /** Another member's position, which this one has tried to reach. */
  readonly chased: CopyPosition | undefined;
}

export type Step =
  | { readonly kind: 'install' | 'prepare' | 'wait' }
  /** Removes the member from the candidates. It then follows again, up to `chase` if that is set. */
  | { readonly kind: 'withdraw'; readonly chase?: CopyPosition }
  | Propose;

/** Lists the copy unless it is listed, and promotes the cluster if enough members agree. */
export interface Propose {
  readonly kind: 'propose';
  readonly request: Request;
  readonly offer: Offering;
  readonly isListed: boolean;
}

/** The first decision that applies is the next step. */
export function nextStep({ name, phase, state, request, qualifies, chased }: Situation): Step {
  if (state.role === 'primary') return { kind: 'install' };
  if (phase.kind === 'starting') return { kind: 'prepare' };

  const listed = state.candidates[name];
  if (phase.kind !== 'offering') return { kind: listed === undefined ? 'wait' : 'withdraw' };

  const furthest = furthestOf(state);
  if (furthest !== undefined && shouldChase(furthest, phase.position, chased))
    return { kind: 'withdraw', chase: furthest };
  if (request === undefined || !qualifies) return { kind: 'withdraw' };

  const isListed = listed?.contentId === phase.position.contentId;
  return { kind: 'propose', request, offer: phase, isListed };
}

/** Each position is tried once, because this member may be unable to read that far. */
const shouldChase = (other: CopyPosition, own: CopyPosition, chased: CopyPosition | undefined) =>
  other.timeline === own.timeline &&
  other.contentId !== chased?.contentId &&
  comparePositions(other, own) > 0;

/** The promotion that is due. */
export function requestOf(state: StandbyState, settings: StandbySettings): Request | undefined {
  if (state.isPromotingItself === true || isForcedDue(state, settings)) return 'forced';
  const { promote } = settings;
  return promote === 'planned' || promote === 'detached' ? promote : undefined;
}

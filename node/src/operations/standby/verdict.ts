// What a standby's member may do with its copy: be promoted, or print a token. A pure function of
// what it has observed.
import { stepDownToken, type PromotionMark, type Successor } from '../../foundation/base/index.ts';
import type { StandbyProgress } from '../../foundation/wire/standby-progress.ts';
import type { Request } from './role.ts';
import { refusalOf, successorOf, type Held, type KnownSuccessor } from './successor.ts';

/** A standby that lags by more prints no token. */
const CURRENT_LAG_MS = 60_000;

export interface Observed {
  readonly own: Successor;
  readonly request: Request | undefined;
  readonly discardSuccessor: string;
  readonly held: Held | undefined;
  readonly progress: StandbyProgress;
  /** Why the last step did not reach the end of the archive, or ''. */
  readonly stepProblem: string;
  readonly promotions: readonly PromotionMark[];
  readonly ownDestination: { readonly wasTried: boolean; readonly problem: string };
  /** The content ID at which this installation was last promoted. */
  readonly promotedAt: string | undefined;
}

export interface Verdict {
  /** The request may promote this copy. */
  readonly qualifies: boolean;
  /** A successor that the operator has not named forbids the request. */
  readonly isRefused: boolean;
  /** The successor that the operator has named. */
  readonly discarded: KnownSuccessor | undefined;
  readonly problem: string;
  readonly token: string;
}

const NOTHING: Verdict = {
  qualifies: false,
  isRefused: false,
  discarded: undefined,
  problem: '',
  token: '',
};

export function verdictOn(observed: Observed): Verdict {
  const { own, request, held, promotions, ownDestination, stepProblem } = observed;
  if (held === undefined) return NOTHING;
  const successor = successorOf(held, promotions, own);
  // A drill replaces nobody.
  if (request === 'detached') return { ...NOTHING, qualifies: stepProblem === '' };
  if (successor !== undefined && successor.reference !== observed.discardSuccessor)
    return { ...NOTHING, isRefused: true, problem: refusalOf(successor) };
  const allowed = { ...NOTHING, discarded: successor, token: tokenOf(observed, held) };
  if (request === 'forced') return { ...allowed, qualifies: ownDestination.wasTried };
  const { stepDown } = held;
  if (stepDown === undefined)
    return { ...allowed, problem: request === 'planned' ? ownDestination.problem : '' };
  const problem = plannedObstacle(observed, stepDown.id, successor);
  return { ...allowed, problem, qualifies: problem === '' && stepProblem === '' };
}

function plannedObstacle(
  { request, promotedAt, ownDestination }: Observed,
  stepDownId: string,
  successor: KnownSuccessor | undefined,
): string {
  if (successor !== undefined || promotedAt === stepDownId)
    return 'that step-down is not for this standby, or has been used. Only standby.promote: forced promotes it';
  if (request !== 'planned') return 'no cluster serves until standby.promote is set to planned';
  return ownDestination.problem;
}

function tokenOf({ own, progress, stepProblem }: Observed, { origin, stepDown }: Held): string {
  const { problem, isSourceSilent, isDestinationSilent, lagMs } = progress;
  const { timeline, keyId } = origin;
  const isSilent = isSourceSilent || isDestinationSilent;
  const isCurrent = !problem && !stepProblem && !isSilent && lagMs < CURRENT_LAG_MS;
  return isCurrent && !stepDown && keyId !== undefined
    ? stepDownToken(own, { timeline, keyId })
    : '';
}

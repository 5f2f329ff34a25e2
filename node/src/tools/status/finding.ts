// What `binnacle doctor` reports.
import { STATES, UNKNOWN, type Severity, type StateCode } from './states.ts';

export interface Finding {
  readonly severity: Severity;
  /** The problem and its location. */
  readonly what: string;
  /** The fix, with commands where possible. */
  readonly advice: string;
  /** Set if the finding is one of the states in states.ts. */
  readonly state?: StateCode;
  /** What it means for the cluster as a whole, if more than that it needs attention. */
  readonly effect?: 'degraded' | 'no-quorum' | 'rejecting' | 'waiting' | 'stopped';
  /** The Kubernetes objects that have this problem. */
  readonly objects?: readonly string[];
}

export const DEGRADED = { effect: 'degraded' } as const;

export function stateFinding(name: string, code: StateCode, detail = ''): Finding {
  const isKnown = Object.hasOwn(STATES, code);
  const { severity, what, advice } = isKnown ? STATES[code] : UNKNOWN;
  const details = isKnown ? detail : `${code} ${detail}`.trim();
  return { severity, what: `${name} ${what}${details && `: ${details}`}`, advice, state: code };
}

/** Decides from the rounds so far whether a workload costs more CPU than in the baseline. */
import { median } from '../lib/statistics.ts';

/** Halfway between no change and a loss of 20%. */
export const TOLERANCE = 1.1;
const MIN_ROUNDS = 2;
export const MAX_ROUNDS = 7;

/**
 * Two processes with the same code can differ by more than the tolerance, so rounds are added until
 * two more are on one side of it than on the other.
 *
 * @param ratios CPU per request, divided by the baseline's in the same round
 */
export function verdictOf(ratios: readonly number[]): 'passed' | 'failed' | 'undecided' {
  // NaN is a round that measured nothing, which must not pass.
  const within = ratios.filter((ratio) => ratio <= TOLERANCE).length;
  const lead = within - (ratios.length - within);
  if (Math.abs(lead) < MIN_ROUNDS && ratios.length < MAX_ROUNDS) return 'undecided';
  return lead > 0 ? 'passed' : 'failed';
}

export function describeRatios(ratios: readonly number[]): string {
  const rounds = ratios.map((ratio) => ratio.toFixed(2)).join(', ');
  return `${median(ratios).toFixed(2)} × the baseline’s CPU per request (rounds: ${rounds})`;
}

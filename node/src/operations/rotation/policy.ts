// The TLS policy that members reload at run time (the <name>-tls ConfigMap), and the transitions
// between TLS modes.
import type { KitTls } from '../cluster-config/index.ts';
import {
  parseTlsPolicy,
  samePolicy,
  strictestFirst,
  type OldCas,
  type Retirements,
  type TlsPolicy,
} from '../../store/server-flags/tls-policy.ts';

export type Policy = TlsPolicy;

/** The final policy for a mode. */
export function targetPolicy(mode: KitTls['mode']): Policy {
  return { accept: mode, advertise: mode === 'plain' ? 'http' : 'https' };
}

/**
 * The next intermediate policy, or undefined at the target. Consecutive policies are compatible:
 * members on either one can connect to each other.
 */
export function nextPolicy(from: Policy, to: Policy): Policy | undefined {
  if (samePolicy(from, to)) return undefined;
  if (from.advertise === to.advertise) {
    // Between server and mutual, only the client certificate requirement changes.
    const direct = from.accept === 'both' || usesOnlyTls(from) === usesOnlyTls(to);
    return direct ? to : { accept: 'both', advertise: from.advertise };
  }
  // URLs change only while every member accepts both.
  if (from.accept !== 'both') return { accept: 'both', advertise: from.advertise };
  return { accept: 'both', advertise: to.advertise };
}

/**
 * Copies differ after a rollback or an interrupted write. The one nearest to the target applies.
 */
export function mergePolicies(copies: readonly Policy[], target: Policy): Policy | undefined {
  const nearest =
    copies.find((copy) => samePolicy(copy, target)) ??
    copies.toSorted(strictestFirst).at(target.accept === 'plain' ? -1 : 0);
  return nearest && { accept: nearest.accept, advertise: nearest.advertise };
}

export function policyText({ accept, advertise }: Policy): string {
  return `accept ${accept}, advertise ${advertise}`;
}

/** Parses policy.json, or returns undefined if it is invalid. */
export function parsePolicy(text: string): Policy | undefined {
  try {
    return parseTlsPolicy(text);
  } catch {
    return undefined;
  }
}

export function writePolicy(
  { accept, advertise }: Policy,
  { retiredCas = [], reinstatements = 0 }: Partial<Retirements> = {},
  old: OldCas = {},
): string {
  const retirements = {
    ...(retiredCas.length > 0 && { retiredCas }),
    ...(reinstatements > 0 && { reinstatements }),
  };
  return `${JSON.stringify({ accept, advertise, ...retirements, ...old })}\n`;
}

function usesOnlyTls({ accept }: Policy): boolean {
  return accept === 'server' || accept === 'mutual';
}

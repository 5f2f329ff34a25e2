// The <name>-ca Secret: the issuing CA and the progress of a rotation. The phase is derived from
// which entries exist.
import type { X509Certificate } from 'node:crypto';
import { certificatesOf, type Pair } from '../pki/index.ts';

export interface AuthorityState {
  /** How many CAs were created, including this one. Keeps their subjects unique. */
  readonly number: number;
  /** The highest caGeneration that was applied. */
  readonly generation: number;
  /**
   * The issuing CA. If its key is lost (''), nothing can be issued until the next CA replaces it.
   */
  readonly current: Pair;
  /** Set from the start of a rotation until every member trusts it. */
  readonly next?: { readonly pair: Pair; readonly generation: number };
  /** The previous CA in PEM, kept until every member presents certificates from the current one. */
  readonly previous?: string;
  /** The CA that the last rotation removed, in PEM. The policy lists it once no Secret trusts it. */
  readonly retired?: string;
}

/**
 * stable → widening (the next CA exists, but every member must trust it before it issues) →
 * reissuing (it issues, and the previous CA stays trusted until its certificates are replaced) →
 * stable.
 */
export type Phase = 'stable' | 'widening' | 'reissuing';

export function phaseOf(state: AuthorityState): Phase {
  if (state.next !== undefined) return 'widening';
  return state.previous === undefined ? 'stable' : 'reissuing';
}

/** The CAs to trust in this phase, the issuer first. */
export function trustedBy(state: AuthorityState): X509Certificate[] {
  const { current, next, previous } = state;
  const texts = [current.certificate, next?.pair.certificate ?? '', previous ?? ''];
  return certificatesOf(texts.join('\n'));
}

export type SecretData = Readonly<Record<string, string>>;

/** Parses the Secret's data. Unreadable entries are treated as missing. */
export function parseAuthority(data: SecretData): AuthorityState | undefined {
  const certificate = data['tls.crt'] ?? '';
  if (!isCertificate(certificate)) return undefined;
  const counts = parseCounts(data['state'] ?? '');
  const next = { certificate: data['next.crt'] ?? '', key: data['next.key'] ?? '' };
  const previous = data['previous.crt'] ?? '';
  return {
    number: counts.number,
    generation: counts.generation,
    current: { certificate, key: data['tls.key'] ?? '' },
    ...(isCertificate(next.certificate) &&
      next.key !== '' && { next: { pair: next, generation: counts.nextGeneration } }),
    ...(isCertificate(previous) && { previous }),
    ...(data['retired.crt'] !== undefined && { retired: data['retired.crt'] }),
  };
}

export function writeAuthority(state: AuthorityState): SecretData {
  const { number, generation, current, next, previous, retired } = state;
  const counts = { number, generation, nextGeneration: next?.generation ?? generation };
  return {
    'tls.crt': current.certificate,
    'tls.key': current.key,
    state: `${JSON.stringify(counts)}\n`,
    ...(next !== undefined && { 'next.crt': next.pair.certificate, 'next.key': next.pair.key }),
    ...(previous !== undefined && { 'previous.crt': previous }),
    ...(retired !== undefined && { 'retired.crt': retired }),
  };
}

interface Counts {
  readonly number: number;
  readonly generation: number;
  readonly nextGeneration: number;
}

function parseCounts(text: string): Counts {
  const count = (value: unknown, fallback: number): number =>
    typeof value === 'number' && Number.isSafeInteger(value) && value > 0 ? value : fallback;
  let json: Partial<Record<keyof Counts, unknown>> = {};
  try {
    json = { ...(JSON.parse(text) as object) }; // each field is checked
  } catch {
    // All counts default to 1.
  }
  const generation = count(json.generation, 1);
  return {
    number: count(json.number, 1),
    generation,
    nextGeneration: count(json.nextGeneration, generation),
  };
}

function isCertificate(pem: string): boolean {
  try {
    return certificatesOf(pem).length > 0;
  } catch {
    return false;
  }
}

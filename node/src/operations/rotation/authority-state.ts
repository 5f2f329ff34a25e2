// The <name>-ca Secret of the built-in CA. It says nothing about trust, which trust.ts records.
import { z } from 'zod';
import type { Pair } from '../../foundation/pki/index.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import { readableCertificates } from './certificates.ts';

export const CA_ORGANIZATION = 'O=Binnacle';

export interface AuthorityState {
  /** How many CAs were created, including this one. Keeps their subjects unique. */
  readonly number: number;
  /** The highest caGeneration that was applied. */
  readonly generation: number;
  /**
   * The issuing CA. If its key is lost (''), nothing can be issued until the next CA replaces it.
   */
  readonly current: Pair;
  /** Whether the newest CA only replaces one that was old or lost, without a request. */
  readonly isAutomatic?: boolean | undefined;
  /** The next CA, from the start of a rotation until every member and client trusts it. */
  readonly next?: { readonly pair: Pair; readonly generation: number };
}

export type SecretData = Readonly<Record<string, string>>;

/** Parses the Secret's data. Unreadable entries are treated as missing. */
export function parseAuthority(data: SecretData): AuthorityState | undefined {
  const certificate = data['tls.crt'] ?? '';
  if (!isCertificate(certificate)) return undefined;
  const counts = jsonRecordIn(storedCounts, data['state']) ?? {};
  const { number = 1, generation = 1, nextGeneration = generation, isAutomatic } = counts;
  const next = { certificate: data['next.crt'] ?? '', key: data['next.key'] ?? '' };
  return {
    number,
    generation,
    isAutomatic,
    current: { certificate, key: data['tls.key'] ?? '' },
    ...(isCertificate(next.certificate) &&
      next.key !== '' && { next: { pair: next, generation: nextGeneration } }),
  };
}

export function writeAuthority(state: AuthorityState): SecretData {
  const { number, generation, current, next, isAutomatic } = state;
  const counts = {
    number,
    generation,
    nextGeneration: next?.generation ?? generation,
    ...(isAutomatic && { isAutomatic }),
  };
  return {
    'tls.crt': current.certificate,
    'tls.key': current.key,
    state: `${JSON.stringify(counts)}\n`,
    ...(next !== undefined && { 'next.crt': next.pair.certificate, 'next.key': next.pair.key }),
  };
}

/** Each count that is unreadable gets its default. */
const count = z.int().positive().optional().catch(undefined);
const storedCounts = z.object({
  number: count,
  generation: count,
  nextGeneration: count,
  isAutomatic: z.boolean().optional().catch(undefined),
});

const isCertificate = (pem: string): boolean => readableCertificates(pem).length > 0;

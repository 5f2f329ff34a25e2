// policy.json: which connections members accept and which URL scheme they advertise. The reconcile
// job writes it, and members reload it at run time.
import { join } from 'node:path';
import { codeOf, messageOf } from '../../foundation/base/index.ts';
import { readTextFileSync } from '../../foundation/platform/user-files.ts';

/**
 * What clients may use. `plain`: no TLS. `both`: TLS or plaintext on the same port, and a client
 * certificate is verified if presented. `server`: TLS only. `mutual`: TLS with a client
 * certificate. Peers use mutual TLS under `server` and `mutual`, and either under `both`.
 */
export type TlsAccept = (typeof ACCEPTED)[number];

export interface OldCas {
  /**
   * Fingerprints of CAs that are about to be retired. Their clients are asked to reconnect, and are
   * reported.
   */
  readonly oldCas?: readonly string[];
  /** Only report them, because a client that has not reloaded ca.crt could not reconnect. */
  readonly keepsConnections?: boolean;
}

export interface TlsPolicy extends OldCas {
  readonly accept: TlsAccept;
  /** The scheme of the members' own peer and client URLs. */
  readonly advertise: 'http' | 'https';
  /**
   * IDs of CAs that a rotation has replaced, or fingerprints in older records. Certificates that
   * trust one are not loaded.
   */
  readonly retiredCas?: readonly string[];
  /**
   * How often the operator has removed a CA from `retiredCas`. Lists with a lower count are
   * outdated.
   */
  readonly reinstatements?: number;
}

/** The file name within `--tls-dir`. */
export const POLICY_FILE = 'policy.json';
/**
 * Optional. The kit mounts it from a second ConfigMap, so that an old version of one cannot open a
 * port.
 */
export const POLICY_COPY_FILE = 'policy-copy.json';

const EXAMPLE = 'an object such as {"accept":"both","advertise":"http"}';
/** From the most open to the strictest. */
const ACCEPTED = ['plain', 'both', 'server', 'mutual'] as const;
const ADVERTISED = ['http', 'https'] as const;

/**
 * Ignores unknown fields, which newer versions may add.
 * @throws Error if the policy is invalid
 */
export function parseTlsPolicy(text: string): TlsPolicy {
  if (text.trim() === '')
    throw new Error(`the TLS policy is empty, which is not valid JSON; it must be ${EXAMPLE}`);
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    throw new Error(`the TLS policy is not valid JSON: ${messageOf(error)}`, { cause: error });
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
    throw new Error(`the TLS policy must be ${EXAMPLE}`);
  }
  const fields = parsed as Record<string, unknown>; // checked above
  const accept = oneOf('accept', fields['accept'], ACCEPTED);
  const advertise = oneOf('advertise', fields['advertise'], ADVERTISED);
  const reachable = accept === 'both' || (accept === 'plain') === (advertise === 'http');
  if (!reachable) {
    throw new Error(
      `the TLS policy accepts ${JSON.stringify(accept)} and advertises ${advertise}, so no client could connect to the advertised URLs. Switch to "both" first`,
    );
  }
  const { retiredCas, reinstatements, oldCas, keepsConnections } = fields;
  return {
    accept,
    advertise,
    ...(Array.isArray(retiredCas) && {
      retiredCas: retiredCas.filter((one) => typeof one === 'string'),
    }),
    ...(typeof reinstatements === 'number' && { reinstatements }),
    ...(Array.isArray(oldCas) && { oldCas: oldCas.filter((one) => typeof one === 'string') }),
    ...(keepsConnections === true && { keepsConnections }),
  };
}

export type Retirements = Required<Pick<TlsPolicy, 'retiredCas' | 'reinstatements'>>;

/** An old copy cannot undo a retirement or a reinstatement. */
export function mergeRetirements(copies: readonly Partial<Retirements>[]): Retirements {
  const reinstatements = Math.max(0, ...copies.map((copy) => copy.reinstatements ?? 0));
  const newest = copies.filter((copy) => (copy.reinstatements ?? 0) === reinstatements);
  const retiredCas = [...new Set(newest.flatMap((copy) => copy.retiredCas ?? []))].sort();
  return { retiredCas, reinstatements };
}

export const samePolicy = (one: TlsPolicy, other: TlsPolicy): boolean =>
  one.accept === other.accept && one.advertise === other.advertise;

export function strictestFirst(one: TlsPolicy, other: TlsPolicy): number {
  const rank = ({ accept, advertise }: TlsPolicy) =>
    ACCEPTED.indexOf(accept) + ADVERTISED.indexOf(advertise);
  return rank(other) - rank(one);
}

/**
 * The policy and its copy, strictest first.
 * @throws Error if one is invalid, or both are missing (ENOENT)
 */
export function readTlsPolicies(directory: string): [TlsPolicy, ...TlsPolicy[]] {
  let missing: unknown;
  const found = [POLICY_FILE, POLICY_COPY_FILE].flatMap((name) => {
    try {
      return parseTlsPolicy(readTextFileSync(join(directory, name), 'policy'));
    } catch (error) {
      if (codeOf(error) !== 'ENOENT') throw error;
      missing ??= error;
      return [];
    }
  });
  const [first, ...rest] = found.sort(strictestFirst);
  if (first === undefined) throw missing;
  return [first, ...rest];
}

function oneOf<const Choice extends string>(
  field: string,
  value: unknown,
  choices: readonly Choice[],
): Choice {
  const found = choices.find((choice) => choice === value);
  if (found !== undefined) return found;
  const list = choices.map((choice) => JSON.stringify(choice)).join(', ');
  const given = value === undefined ? 'it is missing' : `it is ${JSON.stringify(value)}`;
  throw new Error(`the TLS policy's field "${field}" must be one of ${list}; ${given}`);
}

/** Applies the advertised scheme to `url`. A Unix socket URL stays one. */
export function withScheme(url: string, scheme: TlsPolicy['advertise']): string {
  return url.replace(/^(http|unix)s?:/, scheme === 'https' ? '$1s:' : '$1:');
}

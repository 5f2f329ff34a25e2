// The definition and storage format of limits: one reserved key per user, certificate or prefix,
// with a JSON value. As ordinary keys, limits are included in snapshots and backups, and members
// that do not support them preserve them.

/**
 * Unlikely to collide with user keys. With authentication enabled, only root can write under it.
 */
export const LIMITS_PREFIX = '_binnacle/limits/';

export const SUBJECT_KINDS = ['user', 'certificate', 'prefix'] as const;
export type SubjectKind = (typeof SUBJECT_KINDS)[number];

export const LIMIT_NAMES = [
  'requestsPerSecond',
  'bytesPerSecond',
  'watchers',
  'keys',
  'storedBytes',
] as const;
export type LimitName = (typeof LIMIT_NAMES)[number];

/** An absent field means no limit. */
export type Limits = Readonly<Partial<Record<LimitName, number>>>;

/** These limits apply only to prefixes, because the store does not record who wrote a key. */
export const PREFIX_ONLY_LIMITS: readonly LimitName[] = ['keys', 'storedBytes'];

export interface Subject {
  readonly kind: SubjectKind;
  readonly name: string;
}

export function limitsKey({ kind, name }: Subject): string {
  return `${LIMITS_PREFIX}${kind}/${name}`;
}

/** Returns undefined if the key does not name a subject. */
export function subjectOf(key: string): Subject | undefined {
  const rest = key.slice(LIMITS_PREFIX.length);
  const slash = rest.indexOf('/');
  const kind = SUBJECT_KINDS.find((one) => one === rest.slice(0, slash));
  return kind === undefined ? undefined : { kind, name: rest.slice(slash + 1) };
}

/**
 * Ignores fields that this version does not know.
 * @throws Error if the value is invalid
 */
export function readLimits(value: string): Limits {
  const parsed: unknown = JSON.parse(value);
  if (typeof parsed !== 'object' || parsed === null)
    throw new Error('the value is not a JSON object');
  const given = new Map(Object.entries(parsed));
  const limits: Partial<Record<LimitName, number>> = {};
  for (const name of LIMIT_NAMES) {
    const limit: unknown = given.get(name);
    if (limit === undefined) continue;
    if (typeof limit !== 'number' || !Number.isSafeInteger(limit) || limit < 1)
      throw new Error(`${name} must be a positive integer`);
    limits[name] = limit;
  }
  return limits;
}

/** The end of the error message for a rate-limited request. */
export const retryAdvice = (delayMs: number): string =>
  `try again in ${delayMs < 1000 ? `${delayMs}ms` : `${Math.ceil(delayMs / 1000)}s`}`;

/** Parses the delay from a rate limit error. Returns undefined for any other message. */
export function retryDelayMs(message: string): number | undefined {
  const [, amount, unit] = /^etcdserver: limit .*: try again in (\d+)(ms|s)$/s.exec(message) ?? [];
  return amount === undefined ? undefined : Number(amount) * (unit === 's' ? 1000 : 1);
}

// Determines the audit level of a request. For each key, the first matching rule applies.
import { BoundedCache, latin1FromBytes, utf8FromText } from '../../../foundation/base/index.ts';
import type { AuditPolicy, AuditRule } from '../../server-flags/audit-policy.ts';
import {
  isWithin,
  overlaps,
  prefixOf,
  type TextRange,
  type Prefix,
} from '../requests/key-range.ts';

export const Level = { none: 0, metadata: 1, request: 2, response: 3 } as const;
export type Level = (typeof Level)[keyof typeof Level];

interface Rule {
  readonly level: Level;
  readonly users: ReadonlySet<string> | undefined;
  readonly verbs: ReadonlySet<string> | undefined;
  readonly prefixes: readonly Prefix[] | undefined;
}

/** Bounds the cache, because a client that logs in can try any number of names. */
const CACHE_BYTES = 4 * 1024 * 1024;
/** A user's lists of rules, for the verbs of all methods. */
const USER_BYTES = 4096;

export class Policy {
  private readonly rules: readonly Rule[];
  /** Caches the candidate rules by user and verb list. */
  private readonly candidates = new BoundedCache<Map<readonly string[], readonly Rule[]>>(
    CACHE_BYTES,
    () => USER_BYTES,
  );

  constructor({ rules }: AuditPolicy) {
    this.rules = rules.map(ruleOf);
  }

  /**
   * A range can overlap several prefixes. The highest of their levels applies, so that a client
   * cannot hide a key inside a wider range.
   * @param user '' if there is none
   * @param verbs the verbs of the request, or of one operation of a transaction
   * @param range undefined for a request without keys, which rules with prefixes never match
   */
  levelOf(user: string, verbs: readonly string[], range: TextRange | undefined): Level {
    let highest: Level = Level.none;
    for (const { level, prefixes } of this.rulesFor(user, verbs)) {
      if (prefixes !== undefined) {
        if (range === undefined || !prefixes.some((prefix) => overlaps(range, prefix))) continue;
        if (!prefixes.some((prefix) => isWithin(range, prefix))) {
          if (level > highest) highest = level;
          continue;
        }
      }
      return level > highest ? level : highest;
    }
    return highest;
  }

  /** The lowest level that any key in the range can have. */
  lowestLevelOf(user: string, verbs: readonly string[], range: TextRange): Level {
    let lowest: Level = Level.response;
    for (const { level, prefixes } of this.rulesFor(user, verbs)) {
      if (prefixes?.some((prefix) => overlaps(range, prefix)) === false) continue;
      if (level < lowest) lowest = level;
      if (prefixes?.some((prefix) => isWithin(range, prefix)) !== false) return lowest;
    }
    return Level.none;
  }

  /** @param verbs a long-lived list from MethodVerbs, used as the cache key */
  private rulesFor(user: string, verbs: readonly string[]): readonly Rule[] {
    let byVerbs = this.candidates.get(user);
    if (byVerbs === undefined) {
      byVerbs = new Map();
      this.candidates.set(user, byVerbs);
    }
    let rules = byVerbs.get(verbs);
    if (rules === undefined) {
      rules = this.rules.filter(
        (rule) =>
          rule.users?.has(user) !== false &&
          (rule.verbs === undefined || verbs.some((verb) => rule.verbs?.has(verb))),
      );
      byVerbs.set(verbs, rules);
    }
    return rules;
  }
}

function ruleOf({ level, users, verbs, prefixes }: AuditRule): Rule {
  const listed = <T>(list: readonly T[] | undefined): readonly T[] | undefined =>
    list === undefined || list.length === 0 ? undefined : list;
  const names = listed(users);
  const words = listed(verbs);
  return {
    level: Level[level],
    users: names && new Set(names),
    verbs: words && new Set(words),
    prefixes: listed(prefixes)?.map((text) => prefixOf(latin1FromBytes(utf8FromText(text)))),
  };
}

// --audit-policy-file: which requests are logged, and in how much detail. As in Kubernetes'
// audit.k8s.io/v1, the first matching rule applies, an omitted field matches everything, and
// unmatched requests are not logged.
import { isNode, LineCounter, parseDocument, type Document } from 'yaml';
import { z } from 'zod';
import { nearest } from '../../foundation/base/nearest.ts';
import { misreadIn } from '../../foundation/base/misread.ts';

export const AUDIT_LEVELS = ['none', 'metadata', 'request', 'response'] as const;
export type AuditLevel = (typeof AUDIT_LEVELS)[number];

/**
 * One verb per API method. `read` and `write` match all methods that read or modify keys and
 * settings.
 */
export const AUDIT_VERBS = [
  'read',
  'write',
  'get',
  'put',
  'delete',
  'txn',
  'compact',
  'watch',
  'lease-grant',
  'lease-revoke',
  'lease-keep-alive',
  'lease-time-to-live',
  'lease-leases',
  'lock',
  'unlock',
  'campaign',
  'proclaim',
  'leader',
  'observe',
  'resign',
  'authenticate',
  'auth-enable',
  'auth-disable',
  'auth-status',
  'user-add',
  'user-get',
  'user-list',
  'user-delete',
  'user-change-password',
  'user-grant-role',
  'user-revoke-role',
  'role-add',
  'role-get',
  'role-list',
  'role-delete',
  'role-grant-permission',
  'role-revoke-permission',
  'member-add',
  'member-remove',
  'member-update',
  'member-promote',
  'member-list',
  'alarm',
  'status',
  'defragment',
  'hash',
  'hash-kv',
  'snapshot',
  'archive',
  'step-down',
  'move-leader',
  'downgrade',
  'migrate',
  'restore',
  'health',
  'usage',
] as const;

const list = (example: string) => ({
  error: ({ code }: { code?: string }) =>
    code === 'invalid_type' ? `must be a list, such as ${example}` : undefined,
});
const text = z.string({ error: 'must be a string; put it in quotes' });
const oneOf = (words: readonly string[], what: string) => ({
  error: ({ input }: { input?: unknown }) => {
    const meant = nearest(String(input).toLowerCase(), words);
    const hint = meant === undefined ? '' : `; did you mean ${meant}?`;
    return `${what} ${words.join(', ')}${hint}`;
  },
});

const auditRule = z.strictObject(
  {
    level: z.enum(AUDIT_LEVELS, oneOf(AUDIT_LEVELS, 'must be one of')),
    users: z.array(text, list('[root]')).optional(),
    verbs: z
      .array(
        z.enum(AUDIT_VERBS, oneOf(AUDIT_VERBS, 'is not a valid verb; use one of')),
        list('[put, delete]'),
      )
      .optional(),
    prefixes: z.array(text, list('[/registry/secrets/]')).optional(),
  },
  unknownKey('a rule can contain level, users, verbs and prefixes'),
);

const needsRules = 'must be a list of at least one rule, such as: - level: metadata';

export const auditPolicy = z.strictObject(
  { rules: z.array(auditRule, { error: needsRules }).min(1, { error: needsRules }) },
  unknownKey('a policy can contain only rules'),
);
export type AuditPolicy = z.infer<typeof auditPolicy>;
export type AuditRule = AuditPolicy['rules'][number];

/** Logs everything except keep-alives and health checks, which arrive every few seconds. */
export const DEFAULT_AUDIT_POLICY = {
  rules: [{ level: 'none', verbs: ['lease-keep-alive', 'health'] }, { level: 'metadata' }],
} satisfies AuditPolicy;

function unknownKey(known: string) {
  return {
    error: ({ code }: { code?: string }) =>
      code === 'unrecognized_keys' ? `is an unknown key; ${known}` : known,
  };
}

/** @throws Error with the file, line and fix for each problem */
export function parseAuditPolicy(content: string, path: string): AuditPolicy {
  const lines = new LineCounter();
  const document = parseDocument(content, { lineCounter: lines, prettyErrors: false });
  if (document.errors.length > 0) {
    const errors = document.errors.map(({ pos, message }) => {
      const { line, col } = lines.linePos(pos[0]);
      return `${path}:${line}:${col}: is not valid YAML: ${misreadIn(content.slice(...pos)) ?? message}`;
    });
    throw new Error(errors.join('\n'));
  }
  const value = valueOf(document, path);
  if (value === null)
    throw new Error(`${path}:1: is empty; add a rule, such as: rules: [{ level: metadata }]`);
  const misread = misreadIn(value);
  if (misread !== undefined) throw new Error(`${path}: ${misread}`);
  const checked = auditPolicy.safeParse(value);
  if (checked.success) return checked.data;
  const problems = checked.error.issues.flatMap((issue) => {
    const at = issue.path as (string | number)[]; // YAML keys are never symbols
    const keys = issue.code === 'unrecognized_keys' ? issue.keys : [];
    const places = keys.length === 0 ? [at] : keys.map((key) => [...at, key]);
    return places.map(
      (place) => `${path}:${lineOf(document, lines, place)}: ${nameOf(place)} ${issue.message}`,
    );
  });
  throw new Error(problems.join('\n'));
}

function valueOf(document: Document, path: string): unknown {
  try {
    return document.toJS();
  } catch (error) {
    // An unresolved alias, or excessive alias expansion.
    throw new Error(`${path}: is not valid YAML: ${String(error)}`, { cause: error });
  }
}

/** `rules[0].level` */
function nameOf(at: readonly (string | number)[]): string {
  if (at.length === 0) return 'the file';
  return at
    .map((key) => (typeof key === 'number' ? `[${key}]` : `.${key}`))
    .join('')
    .slice(1);
}

/** The line of a node, or of its nearest ancestor that exists. */
function lineOf(document: Document, lines: LineCounter, at: readonly (string | number)[]): number {
  for (let depth = at.length; depth > 0; depth--) {
    const node: unknown = document.getIn(at.slice(0, depth), true);
    const start = isNode(node) ? node.range?.[0] : undefined;
    if (start !== undefined) return lines.linePos(start).line;
  }
  return 1;
}

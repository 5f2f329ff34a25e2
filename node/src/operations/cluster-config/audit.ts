// Audit log settings (docs/tasks/audit-logging.md).
import { posix } from 'node:path';
import { z } from 'zod';
import {
  AUDIT_LEVELS,
  AUDIT_VERBS,
  DEFAULT_AUDIT_POLICY,
} from '../../store/server-flags/audit-policy.ts';
import { choice, section, text, wholeNumber } from './fields.ts';

export const STANDARD_OUTPUT = 'stdout';

const texts = (example: string) =>
  z.array(text(`a string, such as ${example}`), { error: `must be a list, such as [${example}]` });

const rule = section({
  level: choice('AuditLevel', AUDIT_LEVELS).describe(
    'How much to log: nothing (none), the user and operation (metadata), also the request body (request), or also the response body (response).',
  ),
  users: texts('root')
    .optional()
    .describe('User names or certificate names to match. Defaults to all.'),
  verbs: z
    .array(choice('AuditVerb', AUDIT_VERBS).describe('An operation.'), {
      error: 'must be a list, such as [put, delete]',
    })
    .optional()
    .describe('Operations to match. Defaults to all.'),
  prefixes: texts('/registry/secrets/')
    .optional()
    .describe('Key prefixes to match. Defaults to all requests, including those without keys.'),
}).describe('A request that matches every field of the rule is logged at its level.');

export const audit = section({
  path: text('stdout or a file path')
    .regex(/^$|^stdout$|^\/.*[^/]$/, {
      error: 'must be stdout or an absolute file path, such as /var/lib/binnacle/audit/audit.log',
    })
    .default('')
    .describe(
      'Audit log destination: stdout, or a file such as /var/lib/binnacle/audit/audit.log on the member volume. Empty disables audit logging.',
    ),
  mode: choice('AuditMode', ['batch', 'blocking'])
    .default('batch')
    .describe('With blocking, each record is written to disk before the response is sent.'),
  maxFiles: wholeNumber('a number of files', 1, 10_000)
    .default(10)
    .describe('Number of rotated log files (100 MB each) to keep.'),
  policy: section({
    rules: z
      .array(rule, { error: 'must be a list of rules, such as [{level: metadata}]' })
      .min(1, { error: 'must contain at least one rule, such as [{level: metadata}]' })
      .default(DEFAULT_AUDIT_POLICY.rules)
      .describe(
        'Rules in order; the first match applies. Requests that match no rule are not logged.',
      ),
  })
    .prefault({})
    .describe('Audit policy. Members reload it automatically.'),
});

export type AuditSettings = z.output<typeof audit>;

const WRITABLE_MOUNTS = ['/var/lib/binnacle', '/tmp', '/dev'].map((mountPath) => ({ mountPath }));
const READ_ONLY_SOURCES = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'];

type Entries = readonly Readonly<Record<string, unknown>>[];

/**
 * A member pod has a read-only root file system, so the innermost mount that contains the log must
 * be writable.
 */
export function auditPathProblem(
  path: string,
  volumes: Entries,
  mounts: Entries,
): string | undefined {
  if (!path.startsWith('/')) return undefined;
  const directoryOf = (mountPath: unknown): string => posix.join(String(mountPath), '/');
  const all: Entries = [...WRITABLE_MOUNTS, ...mounts];
  const [mount] = all
    .filter(({ mountPath }) => directoryOf(path).startsWith(directoryOf(mountPath)))
    .toSorted((a, b) => directoryOf(b['mountPath']).length - directoryOf(a['mountPath']).length);
  const volume = volumes.find(({ name }) => name === mount?.['name']) ?? {};
  const isReadOnly = mount?.['readOnly'] === true || READ_ONLY_SOURCES.some((key) => key in volume);
  if (mount !== undefined && !isReadOnly) return undefined;
  return `${path} is on a read-only file system in the members' pods; use stdout, a file under /var/lib/binnacle/audit, or a writable volume in extraVolumeMounts`;
}

/** Member flags for the audit log and its policy file. */
export function auditFlags({ path, mode, maxFiles }: AuditSettings, policyFile: string): string[] {
  if (path === '') return [];
  return [
    `--audit-log-path=${path === STANDARD_OUTPUT ? '-' : path}`,
    `--audit-log-mode=${mode}`,
    ...(path === STANDARD_OUTPUT ? [] : [`--audit-log-maxbackup=${maxFiles}`]),
    `--audit-policy-file=${policyFile}`,
  ];
}

// Parses and validates cluster.yaml, and reports errors with their positions.
import { isMap, isScalar, LineCounter, parseDocument, isNode, type Document } from 'yaml';
import type { z } from 'zod';
import { messageOf, misreadIn } from '../../foundation/base/index.ts';
import { checkConfig, type ClusterConfig } from './index.ts';
import { problemsOf } from './problems.ts';
import { LOCAL_KEYS, localEffectOf } from './local-keys.ts';

/** The initial cluster.yaml: the keys that apply to a local cluster, with their defaults. */
export const CLUSTER_TEMPLATE = `# The cluster that \`npm start\` runs. You can edit this file while the cluster is running: changes apply when you save.

# Cluster name, used in certificates. Cannot be changed after the cluster is created.
name: binnacle

# 3 members tolerate one failure, 5 tolerate two. You can change this at any time: new members join as learners and are
# promoted once they catch up, and surplus members are removed from the cluster before they stop.
members: 3

tls:
  mode: mutual # clients and members present certificates; "plain" disables TLS. Cannot be changed later.
  caGeneration: 1 # raise it to rotate the CA while the cluster serves
  certificateGeneration: 1 # raise it to reissue all certificates with new keys
  caLifetimeDays: 3650
  certificateLifetimeDays: 365 # renewed without a restart when a third of the lifetime remains
  extraSans: [] # additional names and addresses for the member certificates, such as [etcd.example.com, 10.0.0.5]

storage:
  quota: 2GiB # a member rejects writes once its database reaches this size

autoCompaction:
  mode: none # "periodic" keeps history for a duration, "revision" keeps a number of revisions
  # retention: 1h # with mode: revision, a number such as 1000

# Applications with their own certificate and permissions. \`binnacle env --client shop\` prints their settings.
# clients:
#   shop:
#     permissions: [{ prefix: /shop/, access: readwrite }]

# Point-in-time recovery: archive every write to a directory, or to a bucket (kind: s3).
# backup:
#   continuous: true
#   destination: { kind: directory, path: backups }

# When no member has data, restore the latest backup instead of starting empty.
# bootstrap:
#   from: { destination: { kind: backup } }

# Listen addresses on this machine. Cannot be changed after the cluster is created.
local:
  host: 127.0.0.1
  clientPort: 2379 # m1 uses 2379, m2 2389, m3 2399, …
  peerPort: 2380 # m1 uses 2380, m2 2390, m3 2400, …
`;

/** cluster.yaml is invalid. The message gives the file, line, key, problem and fix. */
export class ConfigFileError extends Error {
  constructor(problems: readonly string[]) {
    super(problems.join('\n'));
    this.name = 'ConfigFileError';
  }
}

/** The keys in a valid file that apply only to Kubernetes. */
export function keysForKubernetes(text: string): string[] {
  const within = (section: unknown, prefix: string): string[] =>
    Object.entries(section ?? {}).flatMap(([name, value]) => {
      const key = prefix + name;
      const hasLocal = Object.keys(LOCAL_KEYS).some((own) => own.startsWith(`${key}.`));
      if (value !== null && !hasLocal && !localEffectOf(key)) return [key];
      return typeof value === 'object' ? within(value, `${key}.`) : [];
    });
  return within(parseDocument(text, { logLevel: 'error' }).toJS(), '');
}

/**
 * @param path the file name to use in error messages
 * @throws ConfigFileError if the text is not a valid configuration
 */
export function parseClusterConfig(text: string, path: string): ClusterConfig {
  const lines = new LineCounter();
  const document = parseDocument(text, {
    lineCounter: lines,
    prettyErrors: false,
    logLevel: 'error',
  });
  if (document.errors.length > 0) {
    // One tab causes several errors, most of which do not mention it.
    const tab = text.search(/^ *\t[ \t]*[^\s#]/m);
    if (tab >= 0)
      throw new ConfigFileError([
        `${path}:${lines.linePos(tab).line}:1: is not valid YAML: the line is indented with a tab; use spaces`,
      ]);
    throw new ConfigFileError(
      document.errors.map((error) => {
        const { line, col } = lines.linePos(error.pos[0]);
        return `${path}:${line}:${col}: is not valid YAML: ${misreadIn(text.slice(...error.pos)) ?? error.message}`;
      }),
    );
  }
  // A full disk or an interrupted save leaves an empty file. Applying the defaults could shrink the
  // cluster.
  const value = valueOf(document, path);
  if (value === null)
    throw new ConfigFileError([
      `${path}: is empty; set at least the number of members, such as members: 5`,
    ]);
  const misread = misreadIn(value);
  if (misread !== undefined) throw new ConfigFileError([`${path}: ${misread}`]);
  const parsed = checkConfig(value);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.flatMap((issue) => explain(issue, document, lines, path));
  throw new ConfigFileError(problems);
}

/** @throws ConfigFileError for unresolved aliases or excessive alias expansion */
function valueOf(document: Document, path: string): unknown {
  try {
    return document.toJS();
  } catch (error) {
    const reason = messageOf(error);
    throw new ConfigFileError([`${path}: is not valid YAML: ${reason}`]);
  }
}

function explain(
  issue: z.core.$ZodIssue,
  document: Document,
  lines: LineCounter,
  path: string,
): string[] {
  return problemsOf(issue).map(({ at, message }) => {
    const value: unknown = issue.code === 'unrecognized_keys' ? undefined : document.getIn(at);
    const shown = value === undefined || isMap(value) ? '' : ` (got ${JSON.stringify(value)})`;
    const name = at.length === 0 ? 'the file' : at.join('.');
    return `${path}${positionOf(document, lines, at)}: ${name}: ${message}${shown}${isQuoted(issue, value) ? '; remove the quotes, which make it a string' : ''}`;
  });
}

function isQuoted(issue: z.core.$ZodIssue, value: unknown): boolean {
  if (issue.code !== 'invalid_type' || typeof value !== 'string') return false;
  if (issue.expected === 'boolean') return /^(true|false)$/.test(value);
  return issue.expected === 'number' && /^\d+$/.test(value);
}

/** `:line:column` of a key, or of its nearest ancestor that appears in the file. */
export function positionOf(
  document: Document,
  lines: LineCounter,
  at: readonly (string | number)[],
): string {
  for (let depth = at.length; depth > 0; depth--) {
    const parent: unknown =
      depth === 1 ? document.contents : document.getIn(at.slice(0, depth - 1), true);
    const key = at[depth - 1];
    const pair = isMap(parent)
      ? parent.items.find((item) => isScalar(item.key) && item.key.value === key)
      : undefined;
    const node: unknown = pair?.key ?? document.getIn(at.slice(0, depth), true);
    const range = rangeOf(node);
    if (range === undefined) continue;
    const { line, col } = lines.linePos(range);
    return `:${line}:${col}`;
  }
  return '';
}

const rangeOf = (node: unknown) => (isNode(node) ? node.range?.[0] : undefined);

/** The line number of a key in a valid file, or 0 if the key is not set. */
export function lineOfKey(text: string, at: readonly string[]): number {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines });
  if ((document.getIn(at) ?? null) === null) return 0;
  const range = rangeOf(document.getIn(at, true));
  return range === undefined ? 0 : lines.linePos(range).line;
}

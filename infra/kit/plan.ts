// Summarizes how a configuration change affects the cluster. The engine shows the object-level
// diff.
import { rotationKindText, type KitClient, type KitFile } from '../../node/src/kubernetes/index.ts';
import { canonicalJson } from '../objects/kit-json.ts';
import { KitFileError } from '../../node/src/kubernetes/kit-reader.ts';

/**
 * @param before the deployed configuration, why it is invalid, or undefined if the cluster is not
 * deployed
 * @param keptVolumes member claims retained from an earlier deployment
 */
export function summarizeChange(
  before: KitFile | KitFileError | undefined,
  after: KitFile,
  keptVolumes: readonly string[] = [],
): string[] {
  if (before === undefined) return [startOf(after, keptVolumes)];
  if (before instanceof KitFileError)
    return [
      `the changes are unknown, because the deployed configuration is invalid (${before.message}); it will be replaced`,
    ];
  const changes = [...memberChanges(before.members, after.members), ...tlsChanges(before, after)];
  if (before.storage.size !== after.storage.size)
    changes.push(
      `volumes: ${before.storage.size} → ${after.storage.size}; expanded while the members run`,
    );
  if (canonicalJson(before.backup) !== canonicalJson(after.backup))
    changes.push(
      after.backup === null
        ? 'backups: disabled; existing backups are kept'
        : 'backups: the new settings apply from the next backup',
    );
  if (canonicalJson(before.secondaryBackup) !== canonicalJson(after.secondaryBackup))
    changes.push(
      after.secondaryBackup === undefined
        ? 'secondary backups: disabled; existing backups are kept'
        : 'secondary backups: the new settings apply from the next backup',
    );
  return [...changes, ...clientChanges(before.clients ?? [], after.clients ?? [])];
}

function clientChanges(before: readonly KitClient[], after: readonly KitClient[]): string[] {
  const changes = after.flatMap((is) => {
    const was = before.find(({ name }) => name === is.name);
    if (was === undefined) return `client ${is.name}: added, with Secret ${is.secret.name}`;
    if (is.credentialGeneration > was.credentialGeneration || is.commonName !== was.commonName)
      return `client ${is.name}: its credentials are revoked and replaced`;
    return canonicalJson(was) === canonicalJson(is) ? [] : `client ${is.name}: changed`;
  });
  for (const { name } of before)
    if (!after.some((is) => is.name === name))
      changes.push(`client ${name}: loses its access and its Secret; its keys are kept`);
  if (before.length === 0 && after.length > 0)
    changes.push('authentication: enabled; clients without a user lose their access');
  return changes;
}

function startOf({ members, tls, backup }: KitFile, keptVolumes: readonly string[]): string {
  const size = `${members} ${members === 1 ? 'member' : 'members'}`;
  const parts = [
    keptVolumes.length === 0
      ? `a new cluster of ${size}`
      : `the cluster resumes with its existing data (${keptVolumes.join(', ')}): ${size}`,
    tls.mode === 'plain' ? 'without TLS' : `${tls.mode} TLS (certificates: ${tls.issuer})`,
    backup === null ? 'no backups' : 'backups',
  ];
  return parts.join(', ');
}

function memberChanges(from: number, to: number): string[] {
  if (to > from)
    return [
      `members: ${from} → ${to}; each new member joins as a learner and is promoted once it catches up`,
    ];
  if (to < from)
    return [
      `members: ${from} → ${to}; surplus members leave the cluster before they stop, and their volumes are kept`,
    ];
  return [];
}

function tlsChanges(before: KitFile, after: KitFile): string[] {
  const was = before.tls;
  const is = after.tls;
  const changes: string[] = [];
  if (was.mode !== is.mode)
    changes.push(
      `TLS: ${was.mode} → ${is.mode}, without downtime; members accept both during the change`,
    );
  if (was.caGeneration < is.caGeneration)
    changes.push(
      `CA: generation ${was.caGeneration} → ${is.caGeneration}; trust both CAs, reissue certificates, remove the old CA; no restart${is.mode === 'mutual' ? `; ${rotationKindText(is.oldCaIdleMinutes ?? 0)}` : ''}`,
    );
  const from = was.certificateGeneration ?? 1;
  const to = is.certificateGeneration ?? 1;
  if (to > from)
    changes.push(
      `certificates: generation ${from} → ${to}; new keys under the same CA, no restart`,
    );
  if (is.certificateLifetimeDays < was.certificateLifetimeDays)
    changes.push(`certificates: reissued now, valid for ${is.certificateLifetimeDays} days`);
  if (was.issuer !== is.issuer) changes.push(`certificate issuer: ${was.issuer} → ${is.issuer}`);
  return changes;
}

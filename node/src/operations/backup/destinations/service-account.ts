// Names the pod's ServiceAccount in advice about credentials. Backups and restores run as
// NAME-backup, but the members of a standby read their source as NAME.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SERVICE_ACCOUNT_DIR } from '../../kubernetes/index.ts';

const SUBJECT = /^system:serviceaccount:(?<namespace>[\w.-]+):(?<name>[\w.-]+)$/;

/** @param tokenFile the token that the cloud has been given, if there is one */
export function serviceAccountText(tokenFile?: string): string {
  const subject = subjectOf(tokenFile || join(SERVICE_ACCOUNT_DIR, 'token'));
  const { namespace, name } = SUBJECT.exec(subject)?.groups ?? {};
  return name === undefined
    ? 'the ServiceAccount of the pod'
    : `the ServiceAccount ${name} of namespace ${namespace}`;
}

function subjectOf(tokenFile: string): string {
  try {
    const [, claims = ''] = readFileSync(tokenFile, 'utf8').split('.');
    const { sub } = JSON.parse(Buffer.from(claims, 'base64url').toString()) as { sub?: unknown }; // checked below
    return typeof sub === 'string' ? sub : '';
  } catch {
    return '';
  }
}

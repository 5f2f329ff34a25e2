// Keeps credentials out of a Job's arguments. Anyone who can read Jobs or pods can read those, and
// the built-in `view` role allows both, but not reading Secrets.
import { messageOf } from '../../foundation/base/index.ts';
import { UsageError } from '../terminal/errors.ts';
import { Problem } from '../terminal/problem.ts';
import type { Kubectl } from './kubectl.ts';

/** Values by the name of their environment variable. */
export type SecretVariables = Readonly<Record<string, string>>;

/** The `env` entries that read the variables from the Job's Secret, which has the Job's name. */
export const secretReferences = (job: string, variables: SecretVariables) =>
  Object.keys(variables).map((key) => ({
    name: key,
    valueFrom: { secretKeyRef: { name: job, key } },
  }));

/**
 * The Job owns the Secret, so Kubernetes deletes it with the Job even if this process is killed.
 * @throws Problem if it cannot be created
 */
export async function createSecret(
  kubectl: Kubectl,
  { name, uid }: { readonly name: string; readonly uid: string },
  variables: SecretVariables,
): Promise<void> {
  const data = Object.entries(variables).map(([key, value]) => [
    key,
    Buffer.from(value).toString('base64'),
  ]);
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name, uid }] },
    data: Object.fromEntries(data),
  };
  try {
    await kubectl.run(['create', '-f', '-'], JSON.stringify(secret));
  } catch (error) {
    throw new Problem(
      `Cannot create the Secret for the password of Job ${name}: ${messageOf(error)}. A password requires permission to create and delete Secrets in namespace ${kubectl.namespace}.`,
    );
  }
}

/** A failure is only a warning, because it does not change the result of the Job. */
export async function deleteSecret(
  kubectl: Kubectl,
  job: string,
  warn: (line: string) => void,
): Promise<void> {
  try {
    await kubectl.run(['delete', 'secret', job, '--ignore-not-found', '--wait=false']);
  } catch (error) {
    warn(
      `Warning: cannot delete Secret ${job}, which contains the password: ${messageOf(error)}. Kubernetes deletes it with the Job after a day. To delete it now, run this with permission to delete Secrets: ${kubectl.command} delete secret ${job}`,
    );
  }
}

/** NAME:PASSWORD@ before the host, or a signature or token in the query. */
export const URL_CREDENTIALS =
  /(^|:\/\/)[^/:]*:(?!\/\/).*@|[?&][\w-]*(sig|secret|token|password)\w*=/i;

/**
 * Binnacle reads no credentials from a URL, but the failed Job would still show them.
 * @throws UsageError that does not repeat the URL
 */
export function rejectUrlCredentials(url: string, label: string, remedy: string): void {
  if (URL_CREDENTIALS.test(url))
    throw new UsageError(
      `${label} contains credentials, which anyone who can read Jobs would see; ${remedy}`,
    );
}

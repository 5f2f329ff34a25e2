// How a pod gets the credentials of a destination: from a Secret, or from its workload
// identity.
import type { DestinationConfig } from '../../node/src/operations/cluster-config/destination.ts';
import type { Container, EnvVar } from './manifest.ts';
import { env } from './pods.ts';

/** Azure's webhook injects the identity only into pods with this label. */
const AZURE_IDENTITY = { 'azure.workload.identity/use': 'true' };

export interface Credentials {
  readonly variables: readonly EnvVar[];
  readonly envFrom: NonNullable<Container['envFrom']>;
  /** A Secret that must be mounted. */
  readonly files?: { readonly volume: string; readonly secret: string; readonly path: string };
}

const NONE: Credentials = { variables: [], envFrom: [] };

/**
 * The variables of bootstrap.from have a prefix, which `binnacle bootstrap` removes for the
 * restore.
 */
export function credentialsOf(
  destination: DestinationConfig | undefined,
  owner: 'backup' | 'bootstrap' | 'standby',
): Credentials {
  const kind = destination?.kind;
  if (kind !== 's3' && kind !== 'azure' && kind !== 'gcs') return NONE;
  const name = destination?.[kind].credentialsSecret ?? '';
  if (name === '') return NONE;
  const prefix = owner === 'bootstrap' ? 'BOOTSTRAP_' : '';
  switch (kind) {
    case 's3': {
      const variables = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'].map((key) => ({
        name: `${prefix}${key}`,
        valueFrom: { secretKeyRef: { name, key } },
      }));
      return { ...NONE, variables };
    }
    case 'azure':
      // The whole Secret, because each kind of credentials has other variables.
      return { ...NONE, envFrom: [{ ...(prefix !== '' && { prefix }), secretRef: { name } }] };
    case 'gcs': {
      const path = `/etc/binnacle/${owner}-gcs`;
      const variables = [env(`${prefix}GOOGLE_APPLICATION_CREDENTIALS`, `${path}/key.json`)];
      return { ...NONE, variables, files: { volume: `${owner}-gcs`, secret: name, path } };
    }
  }
}

/** @param source another destination, which falls back to the credentials of the first */
export function identityLabels(
  { enabled, destination }: { readonly enabled: boolean; readonly destination: DestinationConfig },
  source?: DestinationConfig,
): Record<string, string> {
  const first = [enabled ? destination : undefined, source].find((one) => one?.kind === 'azure');
  return first?.azure.credentialsSecret === '' ? AZURE_IDENTITY : {};
}

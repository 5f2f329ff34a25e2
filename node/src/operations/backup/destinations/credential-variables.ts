// The environment variables that select each service's credentials.
import type { Service } from './urls.ts';

/** A file of NAME=VALUE lines. Azure's SDK has no credentials file of its own. */
export const AZURE_CREDENTIALS_FILE = 'BINNACLE_AZURE_CREDENTIALS_FILE';

export const CREDENTIALS_FILE_VARIABLES: Readonly<Record<Service, string>> = {
  s3: 'AWS_SHARED_CREDENTIALS_FILE',
  azure: AZURE_CREDENTIALS_FILE,
  gcs: 'GOOGLE_APPLICATION_CREDENTIALS',
};

const SOURCE = /^BOOTSTRAP_((?:AWS|AZURE|GOOGLE)_.+)$/;
/** Each of these variables would take precedence over another kind of Azure credentials. */
const AZURE_SECRETS = ['AZURE_STORAGE_KEY', 'AZURE_STORAGE_SAS_TOKEN', 'AZURE_CLIENT_SECRET'];

/**
 * The environment for reading bootstrap.from. Without a credentialsSecret, that is the pod's own.
 */
export function sourceEnvironment(own: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const given = Object.entries(own).flatMap(([prefixed, value]) => {
    const name = SOURCE.exec(prefixed)?.[1];
    return name === undefined ? [] : [[name, value] as const];
  });
  const isAzure = given.some(([name]) => name.startsWith('AZURE_'));
  const kept = Object.entries(own).filter(([name]) => !(isAzure && AZURE_SECRETS.includes(name)));
  return Object.fromEntries([...kept, ...given]);
}

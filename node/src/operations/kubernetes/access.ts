// The API server's address and the credentials for it.
import { readPemFile, readTextFile } from '../../foundation/platform/user-files.ts';
import { apiSocketIn, tunnels } from '../../foundation/platform/tunnels.ts';
import { KubernetesError } from './errors.ts';

export const SERVICE_ACCOUNT_DIR = '/var/run/secrets/kubernetes.io/serviceaccount';

export interface Credentials {
  /** PEM. */
  readonly ca?: string | undefined;
  readonly token?: string | undefined;
}

export interface ApiServerAccess {
  /** `https://host:port`. Only tests and sockets use plain HTTP. */
  readonly server: string;
  readonly socketPath?: string;
  /** Called before each request, because tokens are rotated while the process runs. */
  credentials(): Promise<Credentials>;
}

export interface PodAccessOptions {
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** Where the service account's token and ca.crt are mounted. */
  readonly directory?: string;
}

/** Through `kubectl proxy`, which adds the user's credentials. */
export const socketAccess = (socketPath: string): ApiServerAccess => ({
  server: 'http://localhost',
  socketPath,
  credentials: () => Promise.resolve({}),
});

/**
 * In-cluster access through the pod's service account. Tests without pods set
 * BINNACLE_TEST_KUBERNETES_API to a server URL.
 * @throws KubernetesError (reason NotInCluster) outside a pod
 */
export function podAccess({
  environment = process.env,
  directory = SERVICE_ACCOUNT_DIR,
}: PodAccessOptions = {}): ApiServerAccess {
  const tunneled = tunnels();
  if (tunneled !== undefined) return socketAccess(apiSocketIn(tunneled.directory));
  const testServer = environment['BINNACLE_TEST_KUBERNETES_API'];
  if (testServer !== undefined)
    return { server: testServer, credentials: () => Promise.resolve({}) };
  const host = environment['KUBERNETES_SERVICE_HOST'] ?? '';
  const port = environment['KUBERNETES_SERVICE_PORT'] ?? '443';
  if (host === '') {
    throw new KubernetesError(
      0,
      'NotInCluster',
      'KUBERNETES_SERVICE_HOST is not set, so this process is not running in a pod',
      'find the API server',
    );
  }
  return {
    server: `https://${host.includes(':') ? `[${host}]` : host}:${port}`,
    credentials: () => mountedCredentials(directory),
  };
}

async function mountedCredentials(directory: string): Promise<Credentials> {
  try {
    const [ca, token] = await Promise.all([
      readPemFile(`${directory}/ca.crt`, 'certificate').then(String),
      readTextFile(`${directory}/token`, 'token'),
    ]);
    return { ca, token: token.trim() };
  } catch (error) {
    throw new KubernetesError(
      0,
      'NotInCluster',
      `cannot read the service account token (is automountServiceAccountToken disabled?): ${String(error)}`,
      'find the API server',
    );
  }
}

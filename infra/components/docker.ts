// Finds Pulumi's Docker SDK, and the engine that the docker command uses.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type docker from '@pulumi/docker';
import { Problem } from '../../images/problem.ts';

/** Loaded on demand, because it is an optional peer dependency. */
export function dockerSdk(): typeof docker {
  const load = createRequire(import.meta.url);
  try {
    load.resolve('@pulumi/docker');
  } catch {
    throw new Problem('@pulumi/docker is not installed. Run: npm install @pulumi/docker');
  }
  return load('@pulumi/docker') as typeof docker;
}

/** Returns '' on failure, and leaves it to the provider to report the Docker problem. */
function dockerOutput(...args: string[]): string {
  const { status, stdout } = spawnSync('docker', args, { encoding: 'utf8', timeout: 30_000 });
  return status === 0 ? stdout.trim() : '';
}

export function kindNodeIds(cluster: string): string {
  const ids = dockerOutput('ps', '-aq', '--filter', `label=io.x-k8s.kind.cluster=${cluster}`);
  return ids.split('\n').sort().join();
}

/** kind runs the docker command, which follows the current context (Colima, rootless). Pulumi's provider only reads DOCKER_HOST. */
export function daemonOfDockerContext(): docker.ProviderArgs | undefined {
  const format = '{{.Name}}\n{{.Endpoints.docker.Host}}\n{{.Storage.TLSPath}}';
  const [name, host, tlsPath = ''] = dockerOutput('context', 'inspect', '--format', format).split(
    '\n',
  );
  if (host === undefined || name === 'default') return undefined;
  const certPath = join(tlsPath, 'docker');
  return existsSync(join(certPath, 'cert.pem')) ? { host, certPath } : { host };
}

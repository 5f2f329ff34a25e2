// A kind cluster of three nodes with an external store.
import { join } from 'node:path';
import { Background, run, type RunOptions } from '../support/process.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { succeed } from '../e2e/commands.ts';
import { repositoryDirectory } from '../support/paths.ts';
import { IMAGE } from './manifests.ts';
import type { Store } from './store.ts';

const NAME_FLAG = '--name=binnacle-test';

/**
 * How often the API server compacts the store: every 5 minutes by default, here often enough to be
 * seen.
 */
export const compactionIntervalMs = 30_000;

export class Kubernetes {
  readonly #environment: Record<string, string>;

  constructor(directory: string) {
    this.#environment = { KUBECONFIG: join(directory, 'kubeconfig') };
  }

  async start({ endpoints, caFile, certFile, keyFile }: Store): Promise<void> {
    const files = Object.entries({ caFile, certFile, keyFile });
    const pathOf = (name: string) => `/etc/store/${name}`;
    const patch = {
      kind: 'ClusterConfiguration',
      etcd: {
        external: { endpoints, ...Object.fromEntries(files.map(([name]) => [name, pathOf(name)])) },
      },
      apiServer: { extraArgs: { 'etcd-compaction-interval': `${compactionIntervalMs}ms` } },
    };
    const extraMounts = files.map(([name, hostPath]) => ({
      hostPath,
      containerPath: pathOf(name),
    }));
    const input = JSON.stringify({
      kind: 'Cluster',
      apiVersion: 'kind.x-k8s.io/v1alpha4',
      // Pages come from the store, not from snapshots of the API server's cache.
      featureGates: { ListFromCacheSnapshot: false },
      kubeadmConfigPatches: [JSON.stringify(patch)],
      nodes: [{ role: 'control-plane', extraMounts }, { role: 'worker' }, { role: 'worker' }],
    });
    await this.stop();
    await succeed('npm', ['run', 'image', '--', '--tag', IMAGE], { cwd: repositoryDirectory });
    await succeed('kind', ['create', 'cluster', NAME_FLAG, '--config=-'], {
      input,
      env: this.#environment,
    });
    await succeed('kind', ['load', 'docker-image', IMAGE, NAME_FLAG]);
    await this.kubectl('wait', '--for=condition=Ready', 'nodes', '--all');
  }

  async stop(): Promise<void> {
    await succeed('kind', ['delete', 'cluster', NAME_FLAG], { env: this.#environment });
  }

  /** Runs kubectl once. */
  tryKubectl(
    args: readonly string[],
    options: RunOptions = {},
  ): Promise<{ code: number; stdout: string; stderr: string }> {
    return run('kubectl', args, {
      ...options,
      env: this.#environment,
      timeoutMs: options.timeoutMs ?? 120_000,
    });
  }

  /** Runs kubectl; an exit code but 0 is an error. */
  async kubectl(...args: string[]): Promise<string> {
    const outcome = await this.tryKubectl(args);
    if (outcome.code === 0) return outcome.stdout.trimEnd();
    throw new Error(`kubectl ${args.join(' ')}: ${outcome.stderr}`);
  }

  /** Applies a manifest, retrying during leader elections. */
  async apply(manifest: unknown): Promise<void> {
    const input = JSON.stringify(manifest);
    // Client-side apply costs 60 ms of CPU per object.
    const args = ['apply', '--server-side', '--force-conflicts', '-f', '-'];
    await eventually(
      'kubectl apply',
      async () => {
        const outcome = await this.tryKubectl(args, { input });
        if (outcome.code !== 0) throw new Error(outcome.stderr);
        return true;
      },
      60_000,
    );
  }

  /** Starts kubectl in the background, for `get -w`. */
  watch(...args: string[]): Background {
    return new Background('kubectl', args, { env: this.#environment });
  }
}

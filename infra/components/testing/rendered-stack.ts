// A cluster and an application on Pulumi's real engine. The Kubernetes provider renders to files
// instead of a cluster.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import kubernetes from '@pulumi/kubernetes';
import type * as pulumi from '@pulumi/pulumi';
import { LocalWorkspace, PulumiCommand } from '@pulumi/pulumi/automation/index.js';
import { BinnacleCluster, type BinnacleClusterArgs } from '../index.ts';
import { ENGINE_LOCATION, engineEnvironment } from './engine.ts';

/** A function runs inside the program, so it can declare resources. */
type InProgram<T> = T | ((provider: kubernetes.Provider) => T);
type Args = InProgram<BinnacleClusterArgs>;
export type Options = InProgram<pulumi.ComponentResourceOptions>;

/** Any change of a Job replaces it. */
function application({ endpoint, clientSecretName, certificateRevision }: BinnacleCluster) {
  const volumes = [{ name: 'tls', secret: { secretName: clientSecretName } }];
  const template = { spec: { containers: [{ name: 'web', args: [endpoint] }], volumes } };
  return { metadata: { name: 'web', annotations: { certificateRevision } }, spec: { template } };
}

export async function renderedStack(root: string, initial: Args, opts?: Options) {
  const directory = mkdtempSync(join(root, 'stack-'));
  const state = join(directory, 'state');
  const objects = join(directory, 'objects');
  mkdirSync(state);
  const stack = await LocalWorkspace.createStack(
    { projectName: 'binnacle', stackName: 'test', program: () => Promise.resolve() },
    { envVars: engineEnvironment(state), pulumiCommand: await PulumiCommand.get(ENGINE_LOCATION) },
  );
  const running = (args: Args, options: Options = {}) => ({
    program() {
      const provider = new kubernetes.Provider('files', { renderYamlToDirectory: objects });
      const cluster = new BinnacleCluster(
        'db',
        { namespace: 'shop', ...(typeof args === 'function' ? args(provider) : args) },
        { providers: [provider], ...(typeof options === 'function' ? options(provider) : options) },
      );
      new kubernetes.batch.v1.Job('web', application(cluster), { provider });
      return Promise.resolve();
    },
  });
  const read = (name: string) => readFileSync(join(objects, '1-manifest', name), 'utf8');
  await stack.up(running(initial, opts));
  return {
    up: (args: Args, options?: Options) => stack.up(running(args, options)),
    preview: (args: Args) => stack.preview(running(args)),
    destroy: () => stack.destroy(),
    manifests: () =>
      Object.fromEntries(
        readdirSync(join(objects, '1-manifest')).map((name) => [name, read(name)]),
      ),
  };
}

// Example: create clusters from your own service with the Automation API. Requires the Pulumi CLI
// on PATH.
import { LocalWorkspace, type ConfigMap, type UpResult } from '@pulumi/pulumi/automation/index.js';
import { BinnacleCluster, type BinnacleClusterArgs } from '../components/index.ts';

export function clusterProgram(args: BinnacleClusterArgs): () => Promise<Record<string, unknown>> {
  return () => {
    const { endpoint, memberEndpoints } = new BinnacleCluster('store', args);
    return Promise.resolve({ endpoint, memberEndpoints });
  };
}

/**
 * Creates the named cluster, or updates it to match `args`.
 * @param config for the Kubernetes provider, such as `{ 'kubernetes:context': { value: 'prod' } }`
 */
export async function deployCluster(
  stackName: string,
  args: BinnacleClusterArgs,
  config: ConfigMap = {},
): Promise<UpResult> {
  const stack = await LocalWorkspace.createOrSelectStack({
    projectName: 'clusters',
    stackName,
    program: clusterProgram(args),
  });
  if (Object.keys(config).length > 0) await stack.setAllConfig(config);
  // Without a refresh, Pulumi would not see what an interrupted update has changed.
  return stack.up({ refresh: true, onOutput: (text) => process.stdout.write(text) });
}

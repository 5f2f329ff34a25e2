// A dynamic resource for an image in the nodes of a kind cluster.
import * as pulumi from '@pulumi/pulumi';

interface LoadInputs {
  readonly image: string;
  readonly cluster: string;
  /** IDs of the node containers, because a recreated cluster needs the image again. */
  readonly nodes: string;
}

/** Pulumi serializes this into the state and runs it in another process, so it must capture nothing. */
function load({ image, cluster, nodes }: LoadInputs) {
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  const args = ['load', 'docker-image', image, '--name', cluster];
  const { error, status, stderr } = spawnSync('kind', args, { encoding: 'utf8' });
  if (status === 0)
    return Promise.resolve({ id: `${cluster}/${image}`, outs: { image, cluster, nodes } });
  const advice = nodes === '' ? `Create the cluster: kind create cluster --name ${cluster}` : '';
  return Promise.reject(
    new Error(
      error === undefined
        ? `kind ${args.join(' ')} exited with status ${String(status)}: ${stderr}${advice}`
        : `kind cannot be started (${error.message}): is it installed?`,
    ),
  );
}

const loader: pulumi.dynamic.ResourceProvider<LoadInputs> = {
  create: (inputs) => load(inputs),
  update: (_id, _olds, news) => load(news),
  diff: (_id, olds, news) =>
    Promise.resolve({
      changes: (['image', 'cluster', 'nodes'] as const).some((key) => olds[key] !== news[key]),
    }),
};

export class LoadedImage extends pulumi.dynamic.Resource {
  constructor(name: string, args: pulumi.Inputs, opts: pulumi.CustomResourceOptions) {
    super(loader, name, args, opts, 'binnacle', 'LoadedImage');
  }
}

// Loads the image into the nodes of a kind cluster. This is not a resource: the nodes are the only
// state, and Pulumi would start a provider for it four times in each update.
import * as pulumi from '@pulumi/pulumi';
import { buildUnlessPresent, run, type Build } from './workarounds/docker-cli.ts';

/** @throws Error if a node lacks the image, and it cannot be loaded */
export async function loadIntoKind(build: Build, cluster: string): Promise<void> {
  const { image } = build;
  const failure = (reason: string) =>
    `Cannot load ${image} into the kind cluster ${cluster}: ${reason}\nInstall kind and run: kind create cluster --name ${cluster}`;

  const nodes = await run('kind', ['get', 'nodes', '--name', cluster]);
  // An update that keeps the image needs no Docker. For a new one, the cluster's check fails.
  if (!nodes.ok) return pulumi.log.warn(failure(nodes.text));
  const checks = await Promise.all(
    nodes.text
      .split('\n')
      .map((node) => run('docker', ['exec', node, 'crictl', 'inspecti', image])),
  );
  if (checks.every(({ ok }) => ok)) return;

  await buildUnlessPresent(build); // Docker may have lost it too
  const { ok, text } = await run('kind', ['load', 'docker-image', image, '--name', cluster]);
  if (!ok) throw new Error(failure(text));
}

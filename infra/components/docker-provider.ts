// Builds the image with Pulumi's Docker provider, for programs that configure it or cannot use dynamic resources.
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type docker from '@pulumi/docker';
import * as pulumi from '@pulumi/pulumi';
import { Problem } from '../../images/problem.ts';
import type { Args, Publication } from './docker-cli.ts';

export function needsDockerProvider(component: pulumi.Resource, isPushed: boolean): boolean {
  const isConfigured =
    component.getProvider('docker:index:Image') !== undefined ||
    Object.keys(pulumi.runtime.allConfig()).some((key) => key.startsWith('docker:'));
  // Other programs usually have no @pulumi/pulumi in their directory, from which dynamic providers are started.
  return isConfigured || (isPushed && !isNodeProject());
}

/** False for inline programs and other languages: only Pulumi's host of Node.js programs sets this variable. */
export const isNodeProject = (): boolean => process.env['PULUMI_CONFIG'] !== undefined;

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

/** Has the arguments and outputs of BuiltImage. */
export function dockerImage(
  name: string,
  args: Args<Publication> & { context: string },
  parent: pulumi.Resource,
) {
  const { image, context, platform, buildArgs, registry: server, username, password } = args;
  const { repoDigest } = new (dockerSdk().Image)(
    name,
    {
      imageName: image,
      skipPush: server === undefined,
      ...(password !== undefined && { registry: { server, username, password } }),
      build: { context, dockerfile: join(context, 'Dockerfile'), args: buildArgs, platform },
    },
    { parent },
  );
  const reference =
    server === undefined ? repoDigest.apply(() => pulumi.output(image)) : repoDigest;
  return { reference, commit: pulumi.output('unknown') };
}

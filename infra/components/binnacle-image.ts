// The component that builds the image, and pushes it or loads it into kind. A preview does neither.
import { join } from 'node:path';
import * as pulumi from '@pulumi/pulumi';
import { Problem } from '../../images/problem.ts';
import { image as imageShape } from '../config/pods.ts';
import { BEGINS_WITH_REGISTRY, repositoryOf } from '../objects/names.ts';
import { daemonOfDockerContext, dockerSdk, kindNodeIds } from './docker.ts';
import { prepareBuild, type ImageBuild } from './image-context.ts';
import { LoadedImage } from './kind-loader.ts';
import { knownValue } from './known-value.ts';
import { rejection, stopDeployment } from './stop.ts';

/** Where the image goes and how it is built. Set `registry`, `repository` or `kindCluster`. */
export interface BinnacleImageArgs {
  /** The registry to push to, such as registry.example.com/team. */
  registry?: pulumi.Input<string>;
  /** The repository. It can include the registry, as ECR's repositoryUrl does. Default: binnacle. */
  repository?: pulumi.Input<string>;
  /** The user name for the push. Default: the one in Docker's configuration. */
  username?: pulumi.Input<string>;
  /** The password or token for the push. It is stored as a secret. */
  password?: pulumi.Input<string>;
  /** Loads the image into the nodes of this kind cluster instead of pushing it. */
  kindCluster?: string;
  /** The nodes' platform, linux/amd64 or linux/arm64. Default: this machine's architecture. */
  platform?: string;
  /** The start of the tag, which ends in a hash of the contents. Default: Binnacle's version. */
  tagPrefix?: string;
  /** The Debian image that provides the libraries. Default: the one pinned in the Dockerfile. */
  base?: string;
  /** A build context of your own. Default: one that is written to .binnacle/images at each run. */
  context?: string;
}

/** Binnacle's container image. Pass it to BinnacleCluster as `image`. Requires @pulumi/docker. */
export class BinnacleImage extends pulumi.ComponentResource {
  /** The repository, with its registry. */
  readonly repository: pulumi.Output<string>;
  /** The tag, which ends in a hash of the contents. */
  readonly tag: pulumi.Output<string>;
  /** The digest, once the image is pushed. Empty for kind, and in the preview of a new image. */
  readonly digest: pulumi.Output<string>;
  /** `repository@digest`, or `repository:tag` for kind. Resolves once the nodes can use it. */
  readonly reference: pulumi.Output<string>;

  constructor(name: string, args: BinnacleImageArgs, opts?: pulumi.ComponentResourceOptions) {
    const build = checkedBuild(name, args);
    super('binnacle:index:BinnacleImage', name, {}, opts);
    const repository = pulumi.output(
      args.kindCluster === undefined ? pushTarget(name, args) : 'localhost/binnacle',
    );
    this.reference = publish(this, name, args, { ...build, repository });
    this.repository = previewedAs('binnacle', repository);
    this.tag = pulumi.output(build.tag);
    this.digest = previewedAs('', this.reference).apply((known) => known.split('@')[1] ?? '');
    const { tag, digest, reference } = this;
    this.registerOutputs({ repository, tag, digest, reference });
  }
}

function checkedBuild(name: string, args: BinnacleImageArgs): ImageBuild {
  const isPushed = (args.registry ?? args.repository) !== undefined;
  try {
    if (isPushed === (args.kindCluster !== undefined))
      throw new Problem('set either kindCluster, or the registry or repository to push to');
    if ((args.username === undefined) !== (args.password === undefined))
      throw new Problem("set both username and password, or neither to use Docker's configuration");
    dockerSdk();
    // Relative, because the provider rebuilds the image if the path differs on another machine.
    const directory = join('.binnacle/images', encodeURIComponent(`${pulumi.getStack()}-${name}`));
    return prepareBuild({ ...args, directory, isPushed });
  } catch (error) {
    throw error instanceof Problem ? rejection(`BinnacleImage ${name}: ${error.message}`) : error;
  }
}

function pushTarget(name: string, args: BinnacleImageArgs): pulumi.Output<string> {
  return pulumi.all([args.registry ?? '', args.repository ?? 'binnacle']).apply(async (parts) => {
    const place = { registry: parts[0], repository: parts[1] };
    const [issue] = imageShape.safeParse(place).error?.issues ?? [];
    const target = repositoryOf(place);
    if (issue === undefined && BEGINS_WITH_REGISTRY.test(target)) return target;
    const reason = issue && `${issue.path.join('.')} ${issue.message}`;
    return stopDeployment(
      `BinnacleImage ${name}: cannot push to ${target}: ${reason ?? 'it has no registry host. For Docker Hub, start it with docker.io/'}`,
    );
  });
}

/** @returns the image reference */
function publish(
  parent: pulumi.Resource,
  name: string,
  { kindCluster, username, password }: BinnacleImageArgs,
  build: ImageBuild & { readonly repository: pulumi.Output<string> },
): pulumi.Output<string> {
  const { context, repository } = build;
  const docker = dockerSdk();
  const imageName = pulumi.interpolate`${repository}:${build.tag}`;
  const nodes = kindCluster === undefined ? undefined : kindNodeIds(kindCluster);
  const daemon = parent.getProvider('docker:index:Image') ? undefined : daemonOfDockerContext();
  const provider = daemon && new docker.Provider(`${name}-docker`, daemon, { parent });
  const server = repository.apply((known) => known.split('/')[0]!);
  const { repoDigest } = new docker.Image(
    name,
    {
      imageName,
      skipPush: kindCluster !== undefined,
      ...(password !== undefined && {
        registry: { server, username, password: pulumi.secret(password) },
      }),
      build: {
        context,
        dockerfile: join(context, 'Dockerfile'),
        // The Dockerfile ignores KIND_NODES. It triggers a build for a new cluster, in case Docker has lost the image too.
        args: { ...build.buildArgs, ...(nodes !== undefined && { KIND_NODES: nodes }) },
        platform: `linux/${build.architecture}`,
      },
    },
    { parent, ...(provider && { provider }) },
  );
  if (kindCluster === undefined) return repoDigest;
  const inputs = { image: repoDigest.apply(() => imageName), cluster: kindCluster, nodes };
  return new LoadedImage(`${name}-loaded`, inputs, { parent }).id.apply(() => imageName);
}

/** An unknown image would make whole objects unknown, so that a preview could not show their changes. */
function previewedAs(placeholder: string, output: pulumi.Output<string>): pulumi.Output<string> {
  const known = pulumi.output(knownValue(output));
  return known.apply((value) =>
    pulumi.output(value ?? (pulumi.runtime.isDryRun() ? placeholder : output)),
  );
}

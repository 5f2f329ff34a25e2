// The component that builds the image, and pushes it or loads it into kind. A preview does neither.
import { join } from 'node:path';
import * as pulumi from '@pulumi/pulumi';
import { Problem } from '../../images/problem.ts';
import { messageOf } from '../../node/src/foundation/base/index.ts';
import { image as imageShape } from '../../node/src/operations/cluster-config/pods.ts';
import { BEGINS_WITH_REGISTRY, repositoryOf } from '../objects/names.ts';
import { BuiltImage } from './workarounds/docker-cli.ts';
import {
  dockerImage,
  dockerSdk,
  followingContext,
  needsDockerProvider,
  warnOfUnusableDaemon,
} from './docker-provider.ts';
import { currentCommit, prepareBuild, type ImageBuild } from './image-context.ts';
import { loadIntoKind } from './kind-nodes.ts';
import { knownValue } from './workarounds/known-value.ts';
import { rejection, stopDeployment } from './workarounds/stop.ts';

/** What builds the image. */
export const ImageBuilder = { auto: 'auto', command: 'command', provider: 'provider' } as const;
export type ImageBuilder = (typeof ImageBuilder)[keyof typeof ImageBuilder];

/** Where the image goes and how it is built. Set `registry`, `repository` or `kindCluster`. */
export interface BinnacleImageArgs {
  /** The registry to push to, such as registry.example.com/team. */
  registry?: pulumi.Input<string>;
  /**
   * The repository. It can include the registry, as ECR's repositoryUrl does. Default: binnacle.
   */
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
  /** A build context of your own. Default: one that is written to .binnacle/images. */
  context?: string;
  /**
   * `provider` uses docker.Image from @pulumi/docker, which needs a daemon for every operation.
   * `command` runs the docker command, only for a new image, and requires a Node.js project.
   * Default: auto, which is the command unless it cannot be used or a Docker provider is
   * configured.
   */
  builder?: ImageBuilder;
}

/** Binnacle's container image. Pass it to BinnacleCluster as `image`. */
export class BinnacleImage extends pulumi.ComponentResource {
  /** The repository, with its registry. */
  readonly repository: pulumi.Output<string>;
  /** The tag, which ends in a hash of the contents. */
  readonly tag: pulumi.Output<string>;
  /** The digest, once the image is pushed. Empty for kind, and in the preview of a new image. */
  readonly digest: pulumi.Output<string>;
  /** `repository@digest`, or `repository:tag` for kind. Resolves once the nodes can use it. */
  readonly reference: pulumi.Output<string>;
  /** A commit of Binnacle that has the image's sources, or `unknown`. */
  readonly commit: pulumi.Output<string>;

  constructor(name: string, args: BinnacleImageArgs, opts?: pulumi.ComponentResourceOptions) {
    super('binnacle:index:BinnacleImage', name, {}, opts);
    const { kindCluster: cluster, username, password, builder = 'auto' } = args;
    const usesProvider =
      builder === 'auto'
        ? needsDockerProvider(this, cluster === undefined)
        : builder === 'provider';
    const { tag, context, architecture, buildArgs } = checkedBuild(name, args, usesProvider);
    if (usesProvider) warnOfUnusableDaemon(this);

    const repository =
      cluster === undefined ? pushTarget(name, args) : pulumi.output('localhost/binnacle');
    const image = pulumi.interpolate`${repository}:${tag}`;
    const build = { image, context, platform: `linux/${architecture}`, buildArgs };
    const push = cluster === undefined && {
      registry: repository.apply((known) => known.split('/')[0]!),
      ...(username !== undefined &&
        password !== undefined && { username, password: pulumi.secret(password) }),
    };
    const built = usesProvider
      ? dockerImage(
          name,
          { ...build, ...push },
          { parent: this, ...(builder === 'provider' && followingContext(name, this)) },
        )
      : new BuiltImage(
          name,
          { ...build, ...push },
          { parent: this, aliases: [{ type: 'docker:index/image:Image' }] },
        );

    this.reference = built.reference.apply(async (known) => {
      const isUpdate = pulumi.runtime.getEngine() !== undefined && !pulumi.runtime.isDryRun();
      if (cluster !== undefined && isUpdate)
        await loadIntoKind({ ...build, image: known }, cluster).catch((error: unknown) =>
          stopDeployment(messageOf(error)),
        );
      return known;
    });
    this.repository = previewedAs('binnacle', repository);
    this.tag = pulumi.output(tag);
    this.digest = previewedAs('', this.reference).apply((known) => known.split('@')[1] ?? '');
    this.commit =
      built instanceof BuiltImage
        ? built.commit
        : pulumi.output(
            builder === 'provider' && args.context === undefined ? currentCommit() : 'unknown',
          );
    const { digest, reference, commit } = this;
    this.registerOutputs({ repository, tag, digest, reference, commit });
  }
}

function checkedBuild(name: string, args: BinnacleImageArgs, usesProvider: boolean): ImageBuild {
  const isPushed = (args.registry ?? args.repository) !== undefined;
  try {
    if (isPushed === (args.kindCluster !== undefined))
      throw new Problem('set either kindCluster, or the registry or repository to push to');
    if ((args.username === undefined) !== (args.password === undefined))
      throw new Problem("set both username and password, or neither to use Docker's configuration");
    if (!Object.hasOwn(ImageBuilder, args.builder ?? 'auto'))
      throw new Problem('builder must be auto, command or provider');
    if (usesProvider) dockerSdk();
    // Relative, so that it is the same on every machine.
    const directory = join('.binnacle/images', encodeURIComponent(`${pulumi.getStack()}-${name}`));
    // The provider would rebuild the image for each commit.
    return prepareBuild({ ...args, directory, isPortable: true, recordsCommit: !usesProvider });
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

/** Lets a preview show a new image by its tag. */
function previewedAs(placeholder: string, output: pulumi.Output<string>): pulumi.Output<string> {
  const known = pulumi.output(knownValue(output));
  return known.apply((value) =>
    pulumi.output(value ?? (pulumi.runtime.isDryRun() ? placeholder : output)),
  );
}

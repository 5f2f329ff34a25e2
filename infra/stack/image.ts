// Where a stack's image comes from: its own build, another stack, or the image settings.
import { isAbsolute, join } from 'node:path';
import * as pulumi from '@pulumi/pulumi';
import { messageOf } from '../../node/src/foundation/base/index.ts';
import { BinnacleImage, type ImageArgs } from '../components/index.ts';
import { repositoryOf } from '../objects/names.ts';
import { buildArgsOf, loadsIntoKind, pullPolicyOnKind, type StackSettings } from './keys.ts';
import { platformOfNodes } from './live-checks.ts';
import { outputsOf } from './outputs.ts';

const NO_IMAGE = `This stack neither builds the image nor names its registry, so the update fails unless the nodes already have it.
To build and push it, run: pulumi config set --path build.registry REGISTRY. On kind, set build.enabled to true. For a preloaded image, set image.registry to localhost.`;

interface StackImage {
  /** These override the image settings. */
  readonly image: ImageArgs;
  readonly commit: pulumi.Input<string>;
}

export async function stackImage(settings: StackSettings): Promise<StackImage> {
  const { build, cluster, config } = settings;
  if (build.fromStack !== '') return imageOfStack(build.fromStack);
  if (build.enabled || build.registry !== '') return builtImage(settings);
  if (cluster.image?.registry === undefined && repositoryOf(config.image).startsWith('localhost/'))
    void pulumi.log.warn(NO_IMAGE);
  return { image: {}, commit: 'unknown' };
}

async function imageOfStack(stack: string): Promise<StackImage> {
  const { image, commit } = await outputsOf(stack).catch((error: unknown) => {
    throw new pulumi.RunError(
      `binnacle:build.fromStack: cannot read the stack ${stack}: ${messageOf(error)}. Name it as PROJECT/STACK; see pulumi stack ls --all`,
    );
  });
  const [repository, digest] = typeof image === 'string' ? image.split('@') : [];
  if (repository === undefined || digest === undefined)
    throw new pulumi.RunError(
      `binnacle:build.fromStack: the stack ${stack} has no pushed image in its output "image". Run pulumi up for that stack first`,
    );
  return {
    image: { registry: '', repository, digest },
    commit: typeof commit === 'string' ? commit : 'unknown',
  };
}

async function builtImage(settings: StackSettings): Promise<StackImage> {
  const { build, config } = settings;
  const isKind = loadsIntoKind(build);
  const target = isKind
    ? { kindCluster: build.kindCluster }
    : { registry: build.registry, repository: config.image.repository };
  const platform = await platformOfNodes(settings);
  const args = { ...target, ...buildArgsOf(settings), platform, builder: build.builder };
  if (args.context !== undefined && !isAbsolute(args.context))
    args.context = join('dist', args.context);
  const { repository, tag, digest, commit } = new BinnacleImage('image', args, {
    aliases: [{ type: 'binnacle:stack:KindImage' }],
  });
  const pullPolicy = isKind ? pullPolicyOnKind(config) : config.image.pullPolicy;
  return { image: { registry: '', repository, tag, digest, pullPolicy }, commit };
}

// Command-line parsing for `npm run image`.
import { boolFlag, textFlag, type Flags } from '../node/src/tools/terminal/flags.ts';
import { architectureIn, ownArchitecture, type Architecture } from './architecture.ts';
import type { Variant } from './contents.ts';
import { BITNAMI_IMAGE_NAME, ETCD_IMAGE_NAME, etcdImageTag } from './etcd/name.ts';
import { Problem } from './problem.ts';
import type { Script } from './script.ts';
import { TOOLS, type Tool } from './tool.ts';

export const IMAGE: Script = {
  name: 'image',
  summary: 'Build the Binnacle container image',
  flags: [
    {
      ...textFlag('tool', '', 'Build tool. Defaults to the first one that works.'),
      choices: TOOLS,
    },
    boolFlag('etcd', "Build the drop-in replacement for etcd's image."),
    boolFlag('bitnami', `Build the successor to Bitnami's etcd image, as ${BITNAMI_IMAGE_NAME}.`),
    textFlag(
      'tag',
      '',
      `Image name and tag. Defaults to binnacle:dev, or to ${ETCD_IMAGE_NAME}:${etcdImageTag()} with --etcd. The registry defaults to localhost.`,
    ),
    textFlag(
      'platform',
      '',
      'linux/amd64, linux/arm64, or both separated by a comma. Defaults to the host platform.',
    ),
    textFlag(
      'base',
      '',
      'Debian image that provides the libraries. Defaults to the one pinned in the Dockerfile.',
    ),
    textFlag(
      'output',
      '',
      'Path of the image archive. Defaults to .binnacle/image/binnacle-ARCH.tar, etcd-ARCH.tar with --etcd, or bitnami-ARCH.tar with --bitnami.',
    ),
    textFlag(
      'isolation',
      '',
      'Isolation mode for buildah and podman. Use chroot where containers cannot be started.',
    ),
    boolFlag('push', 'Push the image, as a multi-platform index if there are two platforms.'),
  ],
};

export interface Options {
  readonly tool: Tool | undefined;
  readonly variant: Variant;
  readonly tag: string;
  readonly architectures: readonly Architecture[];
  readonly base: string | undefined;
  readonly output: string | undefined;
  readonly isolation: string | undefined;
  readonly push: boolean;
}

/** @throws Problem or UsageError naming the invalid flag */
export function readOptions(flags: Flags): Options {
  const platform = flags.text('platform');
  const architectures =
    platform === '' ? [ownArchitecture()] : platform.split(',').map(architectureOf);
  if (new Set(architectures).size !== architectures.length)
    throw new Problem(`--platform ${platform}: contains a duplicate platform`);
  const variant = (['bitnami', 'etcd'] as const).find((each) => flags.bool(each)) ?? 'binnacle';
  const name = { binnacle: 'binnacle', etcd: ETCD_IMAGE_NAME, bitnami: BITNAMI_IMAGE_NAME }[
    variant
  ];
  const defaultTag = variant === 'binnacle' ? 'dev' : etcdImageTag();
  return {
    tool: toolIn(flags),
    variant,
    tag: qualified(flags.text('tag') || name, defaultTag),
    architectures,
    base: flags.text('base') || undefined,
    output: flags.text('output') || undefined,
    isolation: flags.text('isolation') || undefined,
    push: flags.bool('push'),
  };
}

export const toolIn = (flags: Flags): Tool | undefined =>
  flags.text('tool') === '' ? undefined : flags.choice('tool', TOOLS);

function architectureOf(platform: string): Architecture {
  const architecture = architectureIn(platform);
  if (architecture === undefined)
    throw new Problem(`--platform ${platform}: only linux/amd64 and linux/arm64 are supported`);
  return architecture;
}

/**
 * Always includes a registry, because engines expand short names such as `binnacle:dev`
 * differently.
 */
function qualified(tag: string, defaultTag: string): string {
  const match = /^(?<name>[a-z0-9._/:-]+?)(?::(?<tag>[\w.-]+))?$/.exec(tag);
  if (match === null) throw new Problem(`--tag ${tag}: must be NAME:TAG`);
  const name = match.groups!['name']!;
  const first = name.split('/')[0]!;
  const hasHost = name.includes('/') && (/[.:]/.test(first) || first === 'localhost');
  return `${hasHost ? name : `localhost/${name}`}:${match.groups!['tag'] ?? defaultTag}`;
}

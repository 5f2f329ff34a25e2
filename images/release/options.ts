// Command-line parsing for `npm run release`.
import { textFlag, type Flags } from '../../node/src/tools/terminal/flags.ts';
import { IMAGE, toolIn } from '../options.ts';
import type { Script } from '../script.ts';
import type { Tool } from '../tool.ts';

/** Forwarded to `npm run image`. */
const OF_IMAGE = ['tool', 'base', 'isolation'];

export const RELEASING: Script = {
  name: 'release',
  summary: 'Build a release in dist/release without publishing it',
  flags: [
    textFlag(
      'key',
      '',
      'Private key to sign with: a PEM file (openssl genpkey), or a cosign key reference (cosign.key, awskms://…, hashivault://…), which requires cosign. The password is read from COSIGN_PASSWORD.',
    ),
    textFlag(
      'registry',
      'registry.example.com',
      'Registry to use in the printed publish commands.',
    ),
    textFlag(
      'image',
      '',
      "Comma-separated archives from 'npm run image', one per platform, to use instead of building the image.",
    ),
    textFlag(
      'etcd-image',
      '',
      "With --image, the archives from 'npm run image -- --etcd'. Without them, the release has no drop-in image.",
    ),
    textFlag(
      'bitnami-image',
      '',
      "With --image, the archives from 'npm run image -- --bitnami'. Without them, the release has no successor to Bitnami's image.",
    ),
    ...IMAGE.flags.filter(({ name }) => OF_IMAGE.includes(name)),
  ],
};

export interface ReleaseOptions {
  readonly key: string | undefined;
  readonly registry: string;
  /** Prebuilt image archives. If empty, the images are built. */
  readonly images: readonly string[];
  /** Prebuilt archives of the drop-in image. */
  readonly etcdImages: readonly string[];
  /** Prebuilt archives of the successor to Bitnami's image. */
  readonly bitnamiImages: readonly string[];
  /** Defaults to the first tool that works. */
  readonly tool: Tool | undefined;
  /** Flags for `npm run image`. */
  readonly build: readonly string[];
}

/** @throws UsageError for an unknown tool */
export function readOptions(flags: Flags): ReleaseOptions {
  return {
    key: flags.text('key') || undefined,
    tool: toolIn(flags),
    registry: flags.text('registry').replace(/^(oci|https?):\/\/|\/$/g, ''),
    images: flags.list('image'),
    etcdImages: flags.list('etcd-image'),
    bitnamiImages: flags.list('bitnami-image'),
    build: OF_IMAGE.flatMap((name) =>
      flags.text(name) === '' ? [] : [`--${name}`, flags.text(name)],
    ),
  };
}

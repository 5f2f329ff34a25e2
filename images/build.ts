// `npm run image`: prepares the build context, then builds and saves the image for each platform.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { IMAGE_SBOM, compressedBytes, readImageArchive } from './archive.ts';
import { imageContents } from './contents.ts';
import { writeContext } from './context.ts';
import { ownArchitecture, type Architecture } from './architecture.ts';
import { etcdImageTag, worksWithKubeadm } from './etcd/name.ts';
import { IMAGE, readOptions, type Options } from './options.ts';
import { OUTPUT, PROJECT } from './paths.ts';
import { Problem } from './problem.ts';
import { runScript } from './script.ts';
import { sourceOf } from './source.ts';
import { build, chooseTool, push, save, type Tool } from './tool.ts';

/** The limit for the compressed image, which every node has to pull. */
const LIMIT_BYTES = 100_000_000;

async function main(options: Options): Promise<void> {
  const tool = chooseTool(options.tool);
  const source = sourceOf();
  process.stdout.write(`building ${options.tag} with ${tool}\n`);
  if (options.variant === 'etcd' && !worksWithKubeadm(options.tag))
    process.stderr.write(
      `warning: kubeadm cannot use ${options.tag}. It requires the name etcd and a version as the tag, as in REPOSITORY/etcd:${etcdImageTag()}\n`,
    );
  mkdirSync(OUTPUT, { recursive: true });
  // Use a path that BuildKit has not seen; see ContextRequest.sourceDateEpoch.
  const context = mkdtempSync(join(OUTPUT, 'context-'));
  const tags: string[] = [];
  try {
    writeContext(await imageContents(options.variant), {
      root: PROJECT,
      directory: context,
      sourceDateEpoch: source.epochSeconds,
      architectures: options.architectures,
      version: source.version,
      buildArchitecture: ownArchitecture(),
    });
    for (const architecture of options.architectures) {
      const tag = tagFor(options, architecture);
      await build(tool, {
        context,
        tag,
        architecture,
        isolation: options.isolation,
        sourceDateEpoch: source.epochSeconds,
        // Setting it asks for a reproducible build, so bypass the cache.
        mayReuse: process.env['SOURCE_DATE_EPOCH'] === undefined,
        arguments: {
          ...(options.base !== undefined && { BASE: options.base }),
          VERSION: source.version,
          REVISION: source.revision,
          CREATED: new Date(source.epochSeconds * 1000).toISOString(),
        },
      });
      tags.push(tag);
      finish(tool, tag, archivePath(options, architecture));
    }
  } finally {
    rmSync(context, { recursive: true, force: true });
  }
  if (options.push) push(tool, options.tag, tags);
  process.stdout.write(nextSteps(options, tags));
}

/** With several platforms, each gets a suffixed tag and `--push` combines them. */
const tagFor = ({ tag, architectures }: Options, architecture: Architecture): string =>
  architectures.length === 1 ? tag : `${tag}-${architecture}`;

function archivePath(options: Options, architecture: Architecture): string {
  const { output, architectures, variant } = options;
  if (output === undefined) return join(OUTPUT, `${variant}-${architecture}.tar`);
  const path = resolve(output);
  return architectures.length === 1 ? path : path.replace(/(\.tar)?$/, `-${architecture}.tar`);
}

/** Saves the image and its SBOM, and fails if the image is too large. */
function finish(tool: Tool, tag: string, path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  // Depending on the tool, an existing archive is appended to or causes an error.
  rmSync(path, { force: true });
  save(tool, tag, path);
  const image = readImageArchive(path);
  const sbom = image.files.get(IMAGE_SBOM);
  if (sbom === undefined) throw new Problem(`${path}: /${IMAGE_SBOM} is missing from the image`);
  writeFileSync(path.replace(/(\.tar)?$/, '.cdx.json'), sbom.data);
  const bytes = compressedBytes(image.layers);
  process.stdout.write(
    `${tag} (linux/${image.config.architecture}): ${megabytes(bytes)} compressed (limit ${megabytes(LIMIT_BYTES)}), ${path}\n`,
  );
  if (bytes > LIMIT_BYTES)
    throw new Problem(`${tag} exceeds the size limit; check what was added in images/`);
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

function nextSteps(options: Options, tags: readonly string[]): string {
  if (options.variant === 'bitnami')
    return `Next: replace Bitnami's image with ${options.tag} (docs/tasks/replace-bitnami-image.md)\n`;
  if (options.variant === 'etcd')
    return `Next: ${options.push ? '' : 'push the image with --push, or import its archive on the nodes.\n      Then '}replace etcd's image with ${options.tag} (docs/tasks/run-kubernetes.md)\n`;
  if (options.push)
    return `Pushed. To use it, set this in the configuration:\n  image: ${options.tag.replace(/^([^/]+)\/(.+):(.+)$/, '{ registry: $1, repository: $2, tag: "$3" }')}\n`;
  return `Next: kind load image-archive ${archivePath(options, options.architectures[0]!)}\n      or push ${tags.join(' and ')} with --push, then deploy it with Helm or Pulumi\n`;
}

await runScript(IMAGE, (flags) => main(readOptions(flags)));

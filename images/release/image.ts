// Assembles both platforms into one OCI layout. Layers are compressed and the configuration is
// written here, so that the result does not depend on the build tool.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { IMAGE_SBOM, readImageArchive, type ImageArchive } from '../archive.ts';
import { BITNAMI_IMAGE_NAME, ETCD_IMAGE_NAME, etcdImageTag } from '../etcd/name.ts';
import { Problem } from '../problem.ts';
import { tarEntries } from '../tar.ts';
import { packed } from './archive.ts';
import { run } from './command.ts';
import { sha256, type Descriptor, type Layout } from './layout.ts';

/** The name of an image's layout and SBOMs in the release, and of the flag for its archives. */
export type ImageKind = 'image' | 'etcd-image' | 'bitnami-image';

const BUILD_FLAGS: Readonly<Record<ImageKind, readonly string[]>> = {
  image: ['--tag', 'localhost/binnacle:release'],
  'etcd-image': ['--etcd', '--tag', `localhost/${ETCD_IMAGE_NAME}:${etcdImageTag()}`],
  'bitnami-image': ['--bitnami', '--tag', `localhost/${BITNAMI_IMAGE_NAME}:${etcdImageTag()}`],
};
const PLATFORMS = ['amd64', 'arm64'] as const;
const LAYER = 'application/vnd.oci.image.layer.v1.tar+gzip';
const CONFIG = 'application/vnd.oci.image.config.v1+json';

/** Runs `npm run image` for both platforms and returns the archive paths. */
export function buildImages(
  kind: ImageKind,
  directory: string,
  epochSeconds: number,
  flags: readonly string[],
): string[] {
  const output = join(directory, `${kind}.tar`);
  const platforms = PLATFORMS.map((each) => `linux/${each}`).join();
  const args = ['images/build.ts', ...BUILD_FLAGS[kind], '--platform', platforms];
  run(process.execPath, [...args, '--output', output, ...flags], {
    advice: 'check the Node.js installation',
    // Also disables the build cache.
    env: { SOURCE_DATE_EPOCH: `${epochSeconds}` },
  });
  return PLATFORMS.map((each) => join(directory, `${kind}-${each}.tar`));
}

/** @returns one image for each platform, in a fixed order */
export function readImages(kind: ImageKind, archives: readonly string[]): ImageArchive[] {
  const images = archives
    .map(readImageArchive)
    .sort((a, b) => (a.config.architecture < b.config.architecture ? -1 : 1));
  const found = images.map(({ config }) => config.architecture);
  if (found.join() !== PLATFORMS.join())
    throw new Problem(
      `--${kind}: expected one archive each for ${PLATFORMS.join(' and ')}, got ${found.join(' and ')}`,
    );
  return images;
}

/**
 * Gives the drop-in image the very layers of the image that it extends. Two builds of the same
 * files can differ in metadata, and a node would then pull both.
 */
export function withSharedLayers(dropIn: ImageArchive, image: ImageArchive): ImageArchive {
  const count = image.layers.length;
  const extendsImage =
    dropIn.layers.length > count &&
    image.layers.every((layer, i) => contentsOf(layer) === contentsOf(dropIn.layers[i]!));
  if (!extendsImage)
    throw new Problem(
      `the drop-in image for ${image.config.architecture} does not extend the Binnacle image. Build both from the same sources and base image, the drop-in image with --etcd, and its variant with --bitnami.`,
    );
  return { ...dropIn, layers: [...image.layers, ...dropIn.layers.slice(count)] };
}

const contentsOf = (layer: Buffer): string =>
  [...tarEntries(layer)]
    .filter(({ type }) => type !== 'directory')
    .map(({ path, mode, target, data }) => `${path} ${mode} ${target} ${sha256(data)}`)
    .sort()
    .join('\n');

/** Adds the images to the layout and writes their SBOMs alongside it. */
export function addImages(layout: Layout, images: readonly ImageArchive[]): Descriptor {
  const manifests = images.map((image) => {
    const { architecture } = image.config;
    const bill = image.files.get(IMAGE_SBOM);
    if (bill === undefined)
      throw new Problem(`the image for ${architecture} has no /${IMAGE_SBOM}`);
    writeFileSync(`${layout.directory}-${architecture}.cdx.json`, bill.data);
    return { ...addImage(layout, image), platform: { os: 'linux', architecture } };
  });
  return layout.index(manifests);
}

function addImage(layout: Layout, { config, layers }: ImageArchive): Descriptor {
  const { architecture, created, config: settings } = config;
  // Drop the builder's own labels, which would change the digest.
  const labels = Object.entries(settings.Labels ?? {}).filter(([name]) => !name.startsWith('io.'));
  const kept = { ...settings, Labels: Object.fromEntries(labels) };
  const content = {
    architecture,
    os: 'linux',
    created,
    config: Object.fromEntries(KEPT.flatMap((key) => (kept[key] ? [[key, kept[key]]] : []))),
    rootfs: { type: 'layers', diff_ids: layers.map((layer) => `sha256:${sha256(layer)}`) },
  };
  return layout.manifest(
    layout.blob(CONFIG, JSON.stringify(content)),
    layers.map((layer) => layout.blob(LAYER, packed(layer))),
  );
}

/** The fields in the OCI image specification. Builders add others. */
const KEPT = [
  ...(['User', 'ExposedPorts', 'Env', 'Entrypoint', 'Cmd', 'WorkingDir', 'Labels'] as const),
  'StopSignal',
] as const;

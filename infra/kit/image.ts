// Builds the image and loads it into kind, for the kubectl engine. Pulumi does this with
// BinnacleImage.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, chooseTool, save } from '../../images/tool.ts';
import { prepareBuild, type ImageBuild } from '../components/image-context.ts';
import { buildArgsOf, pullPolicyOnKind } from '../stack/keys.ts';
import { hasImage, loadArchive } from './kind.ts';
import type { Place } from './place.ts';
import type { Settings } from './settings.ts';

/** Pulumi's working directory, which build.context is relative to. */
const PROGRAM_DIRECTORY = fileURLToPath(new URL('../dist', import.meta.url));

export interface PlannedImage extends ImageBuild {
  readonly name: string;
  /** The settings with this image in place of the configured one. */
  readonly settings: Settings;
  /** Whether every node already has the image. */
  readonly isLoaded: boolean;
}

/** Bundles the sources to compute the image name. This takes a few seconds. */
export async function planImage(settings: Settings, { nodes }: Place): Promise<PlannedImage> {
  const { config } = settings;
  const wanted = buildArgsOf(settings);
  const directory = resolve(PROGRAM_DIRECTORY, settings.build.context);
  const request = { ...wanted, directory, ...('context' in wanted && { context: directory }) };
  const built = prepareBuild(request);
  const name = `localhost/binnacle:${built.tag}`;
  const loaded = { registry: 'localhost', repository: 'binnacle', tag: built.tag, digest: '' };
  const image = { ...config.image, ...loaded, pullPolicy: pullPolicyOnKind(config) } as const;
  const isLoaded = await hasImage(nodes, name);
  return { ...built, name, settings: { ...settings, config: { ...config, image } }, isLoaded };
}

export async function buildImage(
  image: PlannedImage,
  print: (line: string) => void,
): Promise<void> {
  const { name, context, architecture, buildArgs } = image;
  const tool = chooseTool(undefined);
  print(`building image ${name} with ${tool}`);
  await build(tool, {
    context,
    tag: name,
    architecture,
    arguments: buildArgs,
    sourceDateEpoch: 0,
    mayReuse: true,
  });
}

export async function loadImage(
  { name, settings }: PlannedImage,
  print: (line: string) => void,
): Promise<void> {
  const { kindCluster } = settings.build;
  print(`loading image ${name} into the nodes of kind cluster ${kindCluster}`);
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-image-'));
  try {
    const archive = join(directory, 'image.tar');
    save(chooseTool(undefined), name, archive);
    await loadArchive(kindCluster, archive);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

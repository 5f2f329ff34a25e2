// Builds the image of each version once in a run, and loads it into the nodes.
import { succeed } from '../commands.ts';
import { KIND_CLUSTER, loadedImages } from './kind.ts';
import { rootOf, type Version } from './releases.ts';

export const imageNamed = (tag: string): string => `localhost/binnacle:${tag}`;

export const loadImage = (image: string): Promise<string> =>
  succeed('kind', ['load', 'docker-image', image, `--name=${KIND_CLUSTER}`]);

async function once(tag: string, build: (image: string) => Promise<unknown>): Promise<string> {
  const image = imageNamed(tag);
  if (!loadedImages.has(tag))
    loadedImages.set(
      tag,
      build(image).then(() => loadImage(image)),
    );
  await loadedImages.get(tag);
  return tag;
}

export const imageTag = (version: Version): Promise<string> =>
  once(`e2e-${version}`, (image) =>
    succeed('npm', ['run', '--silent', 'image', '--', '--tag', image], { cwd: rootOf(version) }),
  );

/** The current image under another tag, which starts a rolling update. */
export const nextImageTag = (): Promise<string> =>
  once('e2e-next', async (image) =>
    succeed('docker', ['tag', imageNamed(await imageTag('current')), image]),
  );

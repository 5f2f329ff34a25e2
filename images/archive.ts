// Reads an image archive's configuration, files and compressed size.
import { readFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { tarEntries, type TarEntry } from './tar.ts';

export interface ImageConfig {
  readonly architecture: string;
  readonly created: string;
  readonly config: {
    readonly User?: string;
    readonly Entrypoint?: readonly string[];
    readonly Env?: readonly string[];
    readonly Labels?: Readonly<Record<string, string>>;
    readonly StopSignal?: string;
    readonly ExposedPorts?: Readonly<Record<string, object>>;
    readonly Cmd?: readonly string[] | null;
    readonly WorkingDir?: string;
  };
}

export interface ImageArchive {
  readonly config: ImageConfig;
  /** The image ID: the configuration's digest without `sha256:`. */
  readonly id: string;
  readonly tags: readonly string[];
  /** Uncompressed layer tarballs. */
  readonly layers: readonly Buffer[];
  /** The merged file system of all layers. */
  readonly files: ReadonlyMap<string, TarEntry>;
}

/** Path of the SBOM inside the image. */
export const IMAGE_SBOM = 'usr/share/sbom/binnacle.cdx.json';

interface ManifestItem {
  readonly Config: string;
  readonly RepoTags: readonly string[] | null;
  readonly Layers: readonly string[];
}

/**
 * Reads the `docker save` and `docker-archive:` format.
 * @throws Error for any other file
 */
export function readImageArchive(path: string): ImageArchive {
  const entries = new Map<string, TarEntry>();
  for (const entry of tarEntries(readFileSync(path))) entries.set(entry.path, entry);
  const dataOf = (name: string): Buffer => {
    const entry = entries.get(name);
    if (entry === undefined) throw new Error(`${path}: not an image archive: ${name} is missing`);
    // Some engines store a layer once and link to it.
    return entry.type === 'link' ? dataOf(entry.target.replace(/^(\.\.\/)+/, '')) : entry.data;
  };
  const [item] = JSON.parse(dataOf('manifest.json').toString('utf8')) as [ManifestItem];
  const layers = item.Layers.map((name) => unpacked(dataOf(name)));
  const files = new Map<string, TarEntry>();
  for (const layer of layers) for (const entry of tarEntries(layer)) files.set(entry.path, entry);
  return {
    config: JSON.parse(dataOf(item.Config).toString('utf8')) as ImageConfig,
    id: /(?<id>[0-9a-f]{64})/.exec(item.Config)?.groups?.['id'] ?? '',
    tags: item.RepoTags ?? [],
    layers,
    files,
  };
}

const unpacked = (layer: Buffer): Buffer =>
  layer[0] === 0x1f && layer[1] === 0x8b ? gunzipSync(layer) : layer;

/** The size of the layers at gzip's default level, which is what nodes pull. */
export function compressedBytes(layers: readonly Buffer[]): number {
  return layers.reduce((sum, layer) => sum + gzipSync(layer).length, 0);
}

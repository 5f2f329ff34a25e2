// Writes an OCI image layout (opencontainers/image-spec: image-layout.md) with one image and its
// signatures, as cosign expects it (sigstore/cosign: pkg/oci/layout).
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly platform?: { readonly os: string; readonly architecture: string };
}

export const INDEX = 'application/vnd.oci.image.index.v1+json';
const MANIFEST = 'application/vnd.oci.image.manifest.v1+json';

export const sha256 = (bytes: string | Uint8Array): string =>
  createHash('sha256').update(bytes).digest('hex');

/** Signature and attestation manifests, under cosign's names. */
export type Signed = { readonly [Kind in 'sigs' | 'atts']?: Descriptor };

export class Layout {
  readonly directory: string;

  constructor(directory: string) {
    this.directory = directory;
    mkdirSync(join(directory, 'blobs/sha256'), { recursive: true });
    writeFileSync(join(directory, 'oci-layout'), '{"imageLayoutVersion":"1.0.0"}');
  }

  blob(mediaType: string, contents: string | Uint8Array): Descriptor {
    const bytes = Buffer.from(contents);
    const hash = sha256(bytes);
    writeFileSync(join(this.directory, 'blobs/sha256', hash), bytes);
    return { mediaType, digest: `sha256:${hash}`, size: bytes.length };
  }

  manifest(
    config: Descriptor,
    layers: readonly Descriptor[],
    annotations?: Readonly<Record<string, string>>,
  ): Descriptor {
    const content = { schemaVersion: 2, mediaType: MANIFEST, config, layers, annotations };
    return this.blob(MANIFEST, JSON.stringify(content));
  }

  index(manifests: readonly Descriptor[]): Descriptor {
    return this.blob(INDEX, JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests }));
  }

  /** Writes index.json, which lists the image and its signatures. */
  finish(subject: Descriptor, tag: string, signed: Signed = {}): void {
    const kind = subject.mediaType === INDEX ? 'imageIndex' : 'image';
    const annotations = {
      kind: `dev.cosignproject.cosign/${kind}`,
      'org.opencontainers.image.ref.name': tag,
    };
    const manifests: Descriptor[] = [{ ...subject, annotations }];
    for (const [kind, manifest] of Object.entries(signed))
      manifests.push({ ...manifest, annotations: { kind: `dev.cosignproject.cosign/${kind}` } });
    const content = { schemaVersion: 2, mediaType: INDEX, manifests };
    writeFileSync(join(this.directory, 'index.json'), JSON.stringify(content));
  }
}

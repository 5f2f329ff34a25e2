// Collects the image's contents from the sources. Run as a script, it prints them as JSON.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { CTL_PROGRAM, bundle } from './bundle.ts';
import type { ImageContents } from './context.ts';
import { lockedNodes } from './node-binary.ts';
import { NOTICES_FILE, noticesOf } from './notices.ts';
import { BITNAMI_SOURCES, ETCD_SOURCES, NODE_LICENSE, PROJECT, SOURCES } from './paths.ts';
import { repositoryUrl } from './repository.ts';
import { packageComponents } from './sbom.ts';

const DOCS = 'application/usr/share/doc';

/** Each image extends the one before it. */
const SOURCES_OF = {
  binnacle: [SOURCES],
  etcd: [SOURCES, ETCD_SOURCES],
  bitnami: [SOURCES, ETCD_SOURCES, BITNAMI_SOURCES],
};
export type Variant = keyof typeof SOURCES_OF;

export async function imageContents(variant: Variant = 'binnacle'): Promise<ImageContents> {
  const bundled = await bundle();
  const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');
  const sources = SOURCES_OF[variant];
  const files: Record<string, string> = {};
  for (const [name, contents] of bundled.files)
    files[`application/usr/lib/binnacle/${name}`] = Buffer.from(contents).toString();
  if (variant === 'bitnami') Object.assign(files, await bitnamiFiles());
  for (const name of ['LICENSE', 'NOTICE']) files[`${DOCS}/binnacle/${name}`] = read(PROJECT, name);
  files[`${DOCS}/binnacle/${NOTICES_FILE}`] = noticesOf(bundled.packages);
  files[`${DOCS}/node/LICENSE`] = read(NODE_LICENSE);
  for (const from of sources)
    for (const script of readdirSync(from).filter((name) => name.endsWith('.sh')))
      files[script] = read(from, script);
  const dockerfile = sources
    .map((from) => read(from, 'Dockerfile') + (from === SOURCES ? sourceLabel() : ''))
    .join('\n');
  return { dockerfile, files, packages: packageComponents(bundled.packages), nodes: lockedNodes() };
}

/** This layer has a bundle of its own, and therefore its own notices. */
async function bitnamiFiles(): Promise<Record<string, string>> {
  const directory = 'bitnami/opt/bitnami/lib/binnacle';
  const bundled = await bundle('bitnami');
  const files: Record<string, string> = {
    [`${directory}/${NOTICES_FILE}`]: noticesOf(bundled.packages),
  };
  for (const [name, contents] of bundled.files)
    if (name !== CTL_PROGRAM && !name.startsWith('binnacle-console'))
      files[`${directory}/${name}`] = Buffer.from(contents).toString();
  return files;
}

/** The other images inherit this label. */
function sourceLabel(): string {
  const url = repositoryUrl();
  return url === undefined ? '' : `LABEL org.opencontainers.image.source="${url}"\n`;
}

if (import.meta.main) process.stdout.write(JSON.stringify(await imageContents()));

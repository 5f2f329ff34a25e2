// Builds the page from its sources. The image and the package contain the result, which
// images/bundled-page.ts reads in place of this file.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build, type Metafile } from 'esbuild';

const SOURCES = join(import.meta.dirname, 'page');

export async function buildScript(): Promise<{ contents: Uint8Array; metafile: Metafile }> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: SOURCES,
    entryPoints: ['program.tsx'],
    write: false,
    bundle: true,
    metafile: true,
    minify: true,
    format: 'esm',
    target: 'es2023',
    logLevel: 'warning',
  });
  return { contents: outputFiles[0]!.contents, metafile };
}

/** @param name one of PAGE_TYPES */
export async function pageFile(name: string): Promise<Uint8Array> {
  return name === 'program.js' ? (await buildScript()).contents : readFile(join(SOURCES, name));
}

// `node --import ./strip-types.mjs FILE.ts` runs TypeScript on a Node that cannot strip types
// itself, such as Node 20.
import { readFile } from 'node:fs/promises';
import { register } from 'node:module';
import process from 'node:process';
import { URL, pathToFileURL } from 'node:url';
import { isMainThread } from 'node:worker_threads';
import { transform } from 'esbuild';

// Node loads this file again in the thread that runs the hooks.
if (isMainThread) register(import.meta.url, { data: pathToFileURL(process.argv[1]).href });

let mainUrl;

export function initialize(url) {
  mainUrl = url;
}

export async function load(url, context, nextLoad) {
  if (!url.endsWith('.ts')) return nextLoad(url, context);
  const { code } = await transform(await readFile(new URL(url), 'utf8'), {
    loader: 'ts',
    target: 'node20.10',
    define: { 'import.meta.main': String(url === mainUrl) },
  });
  return { format: 'module', source: code, shortCircuit: true };
}

// Bundles the JavaScript for the image and the npm package, with one file per lazily loaded command
// and per worker thread. V8 keeps loaded source in memory, so a member must not load other
// commands' code.
import type { SourceMapPayload } from 'node:module';
import { basename, resolve } from 'node:path';
import {
  build,
  type BuildOptions,
  type Metafile,
  type OnResolveResult,
  type OutputFile,
  type Plugin,
} from 'esbuild';
import { buildScript, pageFile } from '../node/src/tools/console/page-files.ts';
import { PAGE_TYPES } from '../node/src/tools/console/page-types.ts';
import {
  BITNAMI_ENTRY,
  BUNDLED_PAGE,
  CACHED_CTL,
  COMMAND_LINE,
  CONSOLE_PAGE,
  CTL_COMMAND,
  CTL_ENTRY,
  ENTRY,
  LOCAL_COMMANDS,
  LOCAL_COMMANDS_OF_IMAGE,
  PASSWORD_THREAD,
  PROJECT,
} from './paths.ts';
import { lazyCommonJs } from './lazy-commonjs.ts';
import { linePartsOf, type LineMap } from './line-map.ts';
import { Problem } from './problem.ts';

/**
 * The kernel passes only one option. This one closes the debugger, so it must survive a user's
 * NODE_OPTIONS.
 */
const INTERPRETER = '#!/usr/local/bin/node --disable-sigusr1';
/** Bundled CommonJS packages need `require`, which ES modules lack. */
const REQUIRE = [
  "import { createRequire as createRequireOfBundle } from 'node:module';",
  'const require = createRequireOfBundle(import.meta.url);',
].join('\n');

/** Redirects the imports of one source file. */
const redirect = (source: string, to: OnResolveResult): Plugin => ({
  name: 'redirect',
  setup({ onResolve }) {
    onResolve({ filter: new RegExp(`/${basename(source)}$`) }, ({ resolveDir, path }) =>
      resolve(resolveDir, path) === source ? to : undefined,
    );
  },
});

/** The entry point. */
export const PROGRAM = 'binnacle.mjs';
/** The worker file that node/src/foundation/platform/crypto/passwords.ts loads. */
export const PASSWORD_PROGRAM = 'binnacle-passwords.mjs';
/** `binnacle ctl`, which shares no file with the other commands. */
export const CTL_PROGRAM = 'binnacle-ctl.cjs';
/** The line map that the server's profiler loads. */
const LINE_MAP = 'binnacle-places.json';

export interface Bundle {
  /** Contents by file name, all in one directory. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** Directories of the bundled packages, such as `node_modules/yaml`. */
  readonly packages: readonly string[];
}

const OPTIONS = {
  absWorkingDir: PROJECT,
  // Otherwise a linked node_modules puts its location into the chunk names.
  preserveSymlinks: true,
  outdir: 'image',
  outExtension: { '.js': '.mjs' },
  chunkNames: 'binnacle-[hash]',
  bundle: true,
  splitting: true,
  write: false,
  sourcemap: 'external',
  sourcesContent: false,
  metafile: true,
  platform: 'node',
  format: 'esm',
  target: 'node26',
  // Keeps function names and line numbers in stack traces.
  minify: false,
  legalComments: 'eof',
  logLevel: 'warning',
} satisfies BuildOptions;

/** What differs between the image and the npm package. */
interface Target {
  readonly entry: string;
  readonly interpreter: readonly string[];
  readonly plugins: readonly Plugin[];
}

const TARGETS = {
  image: {
    entry: ENTRY,
    interpreter: [INTERPRETER],
    plugins: [redirect(LOCAL_COMMANDS, { path: LOCAL_COMMANDS_OF_IMAGE })],
  },
  /** A bundle of its own, so that the other images contain none of it. */
  bitnami: { entry: BITNAMI_ENTRY, interpreter: [INTERPRETER], plugins: [] },
  /** No interpreter line, because node/bin/binnacle chooses the Node.js binary. */
  package: { entry: COMMAND_LINE, interpreter: [], plugins: [] },
} satisfies Record<string, Target>;

/** @throws Problem if bundling fails */
export async function bundle(target: keyof typeof TARGETS = 'image'): Promise<Bundle> {
  const { entry, interpreter, plugins } = TARGETS[target];
  const page = consolePage();
  const built = await Promise.all([
    build({
      ...OPTIONS,
      entryPoints: { binnacle: entry },
      banner: { js: [...interpreter, REQUIRE].join('\n') },
      plugins: [
        ...plugins,
        lazyCommonJs,
        redirect(CTL_COMMAND, { path: CACHED_CTL }),
        redirect(CONSOLE_PAGE, { path: BUNDLED_PAGE }),
      ],
    }),
    build({
      ...OPTIONS,
      entryPoints: {
        'binnacle-ctl': CTL_COMMAND,
        ...(target === 'package' && { 'binnacle-ctl-entry': CTL_ENTRY }),
      },
      define: { 'import.meta.dirname': '__dirname' },
      splitting: false,
      // Importing a built-in module loads all its lazy exports. Requiring it does not.
      format: 'cjs',
      outExtension: { '.js': '.cjs' },
      // grpc-js only loads this for its channelz and ORCA services.
      external: ['@grpc/proto-loader'],
    }),
    build({
      ...OPTIONS,
      entryPoints: { 'binnacle-passwords': PASSWORD_THREAD },
      banner: { js: REQUIRE },
    }),
  ]).catch(() => {
    throw new Problem('failed to bundle the sources; see the errors above');
  });
  const { files: pageFiles, metafile: pageMetafile } = await page;
  const metafiles = [...built.map(({ metafile }) => metafile), pageMetafile];
  return {
    files: new Map([...withPlaces(built.flatMap(({ outputFiles }) => outputFiles)), ...pageFiles]),
    packages: packagesIn(metafiles.flatMap(({ outputs }) => Object.values(outputs))),
  };
}

/** The sorted directories of the packages that these output files contain. */
export function packagesIn(outputs: readonly Metafile['outputs'][string][]): string[] {
  const sources = outputs.flatMap(({ inputs }) => Object.keys(inputs));
  return [...new Set(sources.flatMap((source) => packageDirectory(source) ?? []))].sort();
}

/** The static files of `binnacle console`, which bundled-page.ts loads. */
async function consolePage(): Promise<{ files: Map<string, Uint8Array>; metafile: Metafile }> {
  const files = new Map<string, Uint8Array>();
  for (const name of PAGE_TYPES.keys()) files.set(`binnacle-console-${name}`, await pageFile(name));
  return { files, metafile: (await buildScript()).metafile };
}

/** Replaces the source maps (2 MB) with a compact line map of our own sources. */
function withPlaces(outputs: readonly OutputFile[]): Map<string, Uint8Array> {
  const all = new Map(outputs.map((output) => [basename(output.path), output]));
  const files = new Map<string, Uint8Array>();
  const lineMap: LineMap = {};
  for (const [name, { text }] of all) {
    if (name.endsWith('.map')) continue;
    files.set(name, Buffer.from(asAscii(text)));
    // esbuild writes version 3.
    const map = JSON.parse(all.get(`${name}.map`)!.text) as SourceMapPayload;
    lineMap[name] = linePartsOf(text, map);
  }
  return files.set(LINE_MAP, Buffer.from(JSON.stringify(lineMap)));
}

/**
 * esbuild escapes strings, but not comments or regular expressions. One such character makes V8
 * store the whole file with two bytes per character.
 */
function asAscii(text: string): string {
  const escaped = (unit: string): string =>
    `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return text.replaceAll(/[\x80-\uffff]/g, escaped);
}

/**
 * Maps `node_modules/a/node_modules/@b/c/lib/d.js` to `node_modules/a/node_modules/@b/c`, even
 * through a symlink.
 */
function packageDirectory(input: string): string | undefined {
  const match = /(?:^|\/)(?<directory>node_modules\/(?:.*node_modules\/)?(?:@[^/]+\/)?[^/]+)/.exec(
    input,
  );
  return match?.groups?.['directory'];
}

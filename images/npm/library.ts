// Bundles the public libraries as CommonJS, which works with every Node.js version and compiler
// setting and gives `import` and `require` the same classes.
import { mkdirSync, writeFileSync } from 'node:fs';
import type { SourceMapPayload } from 'node:module';
import { join, relative } from 'node:path';
import { build, type OutputFile, type Plugin } from 'esbuild';
import { packagesIn } from '../bundle.ts';
import { ENTRIES, LIBRARY, PROJECT } from './paths.ts';

/** Resolves server files, such as the password worker, relative to the server bundle. */
const FROM_SERVER = [
  "const serverUrl = require('node:url').pathToFileURL(",
  "  require('node:path').join(__dirname, '../server/binnacle.mjs')).href;",
].join('\n');

/**
 * Entry points import each other instead of being inlined, so there is only one copy of the client.
 */
const entriesApart: Plugin = {
  name: 'entries-apart',
  setup({ onResolve, resolve }) {
    onResolve({ filter: /\/index\.ts$/ }, async ({ path, kind, resolveDir, pluginData }) => {
      if (kind === 'entry-point' || pluginData === entriesApart) return undefined;
      const found = await resolve(path, { kind, resolveDir, pluginData: entriesApart });
      const name = Object.keys(ENTRIES).find((key) => ENTRIES[key] === found.path);
      return name === undefined ? found : { path: `./${name}.js`, external: true };
    });
  },
};

export interface Library {
  readonly files: readonly OutputFile[];
  /** The packages that any entry point bundles; see `Bundle.packages`. */
  readonly packages: readonly string[];
  /** Those of the client alone. */
  readonly clientPackages: readonly string[];
}

export async function writeLibrary(): Promise<Library> {
  mkdirSync(LIBRARY, { recursive: true });
  writeFileSync(join(LIBRARY, 'package.json'), '{ "type": "commonjs" }\n');
  const library = await bundleLibrary();
  for (const { path, contents } of library.files) writeFileSync(path, contents);
  return library;
}

export async function bundleLibrary(): Promise<Library> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: PROJECT,
    entryPoints: ENTRIES,
    outdir: LIBRARY,
    bundle: true,
    write: false,
    metafile: true,
    // Pulumi identifies resources by class, so the user's copy must be used. Everything else is
    // bundled, because some dependencies have install scripts that npm warns about.
    external: ['@pulumi/*'],
    plugins: [entriesApart],
    define: { 'import.meta.url': 'serverUrl' },
    banner: { js: FROM_SERVER },
    platform: 'node',
    format: 'cjs',
    target: 'node26',
    sourcemap: 'linked',
    legalComments: 'eof',
    logLevel: 'warning',
  });
  const client = metafile.outputs[relative(PROJECT, join(LIBRARY, 'client.js'))]!;
  return {
    files: outputFiles.map(withOwnSourcesOnly),
    packages: packagesIn(Object.values(metafile.outputs)),
    clientPackages: packagesIn([client]),
  };
}

/** The text of the dependencies would add 3 MB. Stack traces still name their files and lines. */
function withOwnSourcesOnly(file: OutputFile): OutputFile {
  if (!file.path.endsWith('.map')) return file;
  const map = JSON.parse(file.text) as SourceMapPayload;
  const sourcesContent = map.sources.map((source, at) =>
    source?.includes('node_modules/') ? null : map.sourcesContent[at],
  );
  const text = JSON.stringify({ ...map, sourcesContent });
  return { ...file, text, contents: Buffer.from(text) };
}

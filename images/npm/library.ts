// JavaScript of what other programs import. It is CommonJS, which every Node and every setting of the compiler takes, by `import`
// as well, and which gives both the same classes.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { ENTRIES, LIBRARY, PROJECT } from './paths.ts';

/** What belongs to the server, such as the threads that hash passwords, is found beside it. */
const FROM_SERVER = [
  "const serverUrl = require('node:url').pathToFileURL(",
  "  require('node:path').join(__dirname, '../server/binnacle.mjs')).href;",
].join('\n');

/** One entry finds another beside it: there is one client, whichever entry imports it. */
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

export async function writeLibrary(): Promise<void> {
  mkdirSync(LIBRARY, { recursive: true });
  writeFileSync(join(LIBRARY, 'package.json'), '{ "type": "commonjs" }\n');
  await build({
    absWorkingDir: PROJECT,
    entryPoints: ENTRIES,
    outdir: LIBRARY,
    bundle: true,
    // A program has its own Pulumi, and resources are told from others by its classes. All else is inside: as dependencies, some would
    // have install scripts that npm warns of.
    external: ['@pulumi/*'],
    plugins: [entriesApart],
    define: { 'import.meta.url': 'serverUrl' },
    banner: { js: FROM_SERVER },
    platform: 'node',
    format: 'cjs',
    target: 'node20',
    sourcemap: 'linked',
    legalComments: 'eof',
    logLevel: 'warning',
  });
}

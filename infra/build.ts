// `npm run build:infra`: compiles the Pulumi program and package, and creates missing settings
// files. With --image [--platform linux/arm64], also writes the image build context to dist/image.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build, type BuildOptions } from 'esbuild';
import { prepareBuild } from './components/image-context.ts';
import { createSettingsFiles } from './stack/templates.ts';

const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

const COMMON: BuildOptions = {
  bundle: true,
  platform: 'node',
  target: 'node26',
  packages: 'external',
  // docker-cli.ts stores the text of its functions, and stack traces refer to the bundle.
  keepNames: false,
  minify: false,
  logLevel: 'warning',
};

/** @param directory must be able to resolve the program's imports from node_modules */
export async function compile(directory: string): Promise<void> {
  await build({
    ...COMMON,
    entryPoints: { program: at('index.ts'), 'image-program': at('image/program.ts') },
    format: 'esm',
    outdir: directory,
    outExtension: { '.js': '.mjs' },
  });
  // Pulumi's component host loads the package with require().
  await build({
    ...COMMON,
    entryPoints: [at('components/index.ts')],
    format: 'cjs',
    define: { 'import.meta.url': 'ownUrl' },
    banner: { js: "const ownUrl = require('node:url').pathToFileURL(__filename).href;" },
    outfile: join(directory, 'package.cjs'),
  });
}

if (import.meta.main) {
  const { image, platform } = parseArgs({
    options: { image: { type: 'boolean' }, platform: { type: 'string' } },
  }).values;
  createSettingsFiles();
  await compile(at('dist'));
  if (image === true || platform !== undefined)
    prepareBuild({ directory: at('dist/image'), platform: platform ?? '' });
}

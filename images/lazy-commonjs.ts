// A lazily imported CommonJS package becomes a chunk without named exports, and esbuild does not
// warn of it. This plugin imports such packages through an ES module that names their exports.
import type { Plugin } from 'esbuild';

/** What Google's SDK reads from each package. A test of the bundle finds any that are missing. */
const EXPORTS: Readonly<Record<string, string>> = {
  'https-proxy-agent': 'HttpsProxyAgent',
  mime: 'default',
  'p-limit': 'default',
};

export const lazyCommonJs: Plugin = {
  name: 'lazy-commonjs',
  setup({ onResolve, onLoad }) {
    const namespace = 'lazy-commonjs';
    const filter = new RegExp(`^(${Object.keys(EXPORTS).join('|')})$`);
    onResolve({ filter }, ({ path, kind, resolveDir }) =>
      kind === 'dynamic-import' ? { path, namespace, pluginData: resolveDir } : undefined,
    );
    onLoad({ filter, namespace }, ({ path, pluginData }) => ({
      contents: `export { ${EXPORTS[path]} } from '${path}';`,
      resolveDir: pluginData as string, // set above
    }));
  },
};

/** Builds the server of an earlier commit, bundled as in an installation. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory } from '../../support/paths.ts';
import { run } from '../../support/process.ts';

/** 0.5.0. It does not follow the releases, or small regressions would add up unnoticed. */
export const BASELINE = 'bc138821';

/** The bundle is temporary while as-installed.ts runs this. */
const KEEP_BUNDLE =
  'rm -rf "$0.new" && cp -a "${BINNACLE_BIN%/node/bin/*}" "$0.new" && mv "$0.new" "$0"';

/** @returns the executable's path */
export async function baselineBinary(commit: string): Promise<string> {
  const checkout = await command(join(repositoryDirectory, 'test/compat/install.sh'), commit);
  const bundle = `${checkout}.bundle`;
  if (!existsSync(bundle)) {
    const asInstalled = ['node_modules/.bin/node', 'images/npm/as-installed.ts'];
    const words = asInstalled.map((path) => join(checkout, path));
    await command('env', '-u', 'BINNACLE_BIN', ...words, 'sh', '-c', KEEP_BUNDLE, bundle);
  }
  return join(bundle, 'node/bin/binnacle');
}

async function command(program: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, { timeoutMs: 20 * 60_000 });
  if (code !== 0) throw new Error(`cannot build the baseline: ${stderr.trim()}`);
  return stdout.trim();
}

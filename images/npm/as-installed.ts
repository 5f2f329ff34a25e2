/**
 * `as-installed.ts COMMAND...` runs tests against a fresh bundle, as users would install it. A
 * bundled member starts in half the time. BINNACLE_BIN points the tests at it, unless it is already
 * set.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { PROJECT } from './paths.ts';
import { writeServer } from './server-files.ts';

/**
 * Creates the installed layout with this project's node_modules.
 * @returns the executable's path
 */
async function install(directory: string): Promise<string> {
  await writeServer(join(directory, 'dist/server'));
  for (const path of ['node/bin', 'node/package.json'])
    cpSync(join(PROJECT, path), join(directory, path), { recursive: true });
  symlinkSync(join(PROJECT, 'node_modules'), join(directory, 'node_modules'));
  return join(directory, 'node/bin/binnacle');
}

const [command = '', ...args] = process.argv.slice(2);
const directory = mkdtempSync(join(tmpdir(), 'binnacle-installed-'));
try {
  const env = { ...process.env };
  // The compile cache is keyed by path, and this path is temporary.
  env['NODE_COMPILE_CACHE'] ??= join(directory, 'compiled');
  env['BINNACLE_BIN'] ??= await install(directory);
  const child = spawn(command, args, { stdio: 'inherit', env });
  // The terminal sends Ctrl-C to the child too.
  process.on('SIGINT', () => undefined);
  process.on('SIGTERM', () => child.kill());
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null];
  process.exitCode = code ?? 128 + constants.signals[signal ?? 'SIGTERM'];
} finally {
  rmSync(directory, { recursive: true, force: true });
}

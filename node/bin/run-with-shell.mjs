// Yarn 2 and later start a package's commands with node. This module reruns the entry file as a
// shell script.
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import process from 'node:process';

// The bundle imports no package, so it does not need Plug'n'Play's hooks, which may not support
// Binnacle's Node.
const PNP_HOOK = /--(?:require|experimental-loader) (?:"[^"]*\.pnp\.[^"]*"|\S*\.pnp\.\S*)/g;
const NODE_OPTIONS = (process.env.NODE_OPTIONS ?? '').replace(PNP_HOOK, '').trim();

const child = spawn('/bin/sh', process.argv.slice(1), {
  stdio: 'inherit',
  env: { ...process.env, NODE_OPTIONS },
});
// The terminal sends Ctrl-C to the child too.
process.on('SIGINT', () => undefined);
for (const signal of ['SIGTERM', 'SIGHUP', 'SIGUSR1', 'SIGUSR2'])
  process.on(signal, () => child.kill(signal));
child.on('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal]));

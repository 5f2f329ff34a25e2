// `npm run check [-- --base REV]` type-checks, then lints and tests the uncommitted changes. On a
// clean tree it uses the last commit, and with --base everything since REV.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { parseArgs } from 'node:util';

const BIN = 'node_modules/.bin';

const lines = (command: string, args: readonly string[]): string[] =>
  execFileSync(command, args, { encoding: 'utf8' }).split('\n').filter(Boolean);

function changedSince(revision: string): string[] {
  const tracked = lines('git', ['diff', '--name-only', revision]);
  const untracked = lines('git', ['ls-files', '--others', '--exclude-standard']);
  return [...tracked, ...untracked].filter((path) => existsSync(path));
}

/** Exits if the command fails. */
function run(name: string, args: readonly string[]): void {
  const { status } = spawnSync(`${BIN}/${name}`, args, { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

const { values } = parseArgs({ options: { base: { type: 'string' } } });
const uncommitted = changedSince(values.base ?? 'HEAD');
const isClean = values.base === undefined && uncommitted.length === 0;
const files = isClean ? changedSince('HEAD~') : uncommitted;
const sources = files.filter((path) => /\.(ts|js)$/.test(path));
console.log(`${isClean ? 'the last commit' : 'the change'}: ${files.length} files`);

run('tsc', ['-b']);
if (files.length > 0)
  run('prettier', ['--check', '--log-level', 'warn', '--ignore-unknown', ...files]);
if (sources.length > 0) {
  run('oxlint', sources);
  const projects = ['--project', 'unit', '--project', 'slow'];
  run('vitest', ['related', '--run', ...projects, '--passWithNoTests', ...sources]);
}

// `binnacle env`: what a shell evaluates, so that etcdctl, and `binnacle ctl` in any folder, reach the cluster of this one.
import type { Flags } from '../../node/src/cli/command-line/flags.ts';
import { toType } from '../../node/src/platform/index.ts';
import { accessTo, type Access } from './member-flags.ts';
import type { Paths } from './paths.ts';
import { Problem } from './problem.ts';
import { readState } from './state.ts';

type Shell = 'posix' | 'fish';

/** @throws Problem when there is no cluster in the folder */
export function printEnvironment(paths: Paths, flags: Flags): void {
  const shell = flags.choice('shell', ['sh', 'bash', 'zsh', 'fish']) === 'fish' ? 'fish' : 'posix';
  const state = readState(paths);
  if (state === undefined)
    throw new Problem(`There is no cluster in this folder yet: \`${toType('up')}\` makes one.`);
  const lines = environmentLines(accessTo(paths, state), shell);
  // A user who reads them on the terminal has not set anything yet.
  if (process.stdout.isTTY)
    lines.push(
      shell === 'fish'
        ? `# To set them: ${toType('env --shell fish')} | source`
        : `# To set them: eval "$(${toType('env')})"`,
    );
  process.stdout.write(lines.map((line) => `${line}\n`).join(''));
}

/** Variables that the cluster has no use for are taken away: they would be those of another one. */
export function environmentLines(access: Access, shell: Shell = 'posix'): string[] {
  const variables = {
    ETCDCTL_ENDPOINTS: access.endpoints.join(','),
    ETCDCTL_CACERT: access.caFile,
    ETCDCTL_CERT: access.certFile,
    ETCDCTL_KEY: access.keyFile,
  };
  return Object.entries(variables).map(([name, value]) => {
    if (shell === 'fish')
      return value === undefined ? `set -e ${name}` : `set -gx ${name} ${quoted(value, shell)}`;
    return value === undefined ? `unset ${name}` : `export ${name}=${quoted(value, shell)}`;
  });
}

/** One word of a command line, whatever is in it. */
function quoted(text: string, shell: Shell): string {
  if (/^[\w./+:@,-]+$/.test(text)) return text;
  // fish takes a backslash in quotes for the beginning of \\ or \'.
  if (shell === 'fish') return `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

// `binnacle env`: prints shell variables that point etcdctl and `binnacle ctl` at this directory's
// cluster.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Flags } from '../terminal/flags.ts';
import { commandLineFor } from '../../foundation/platform/index.ts';
import { readIfThere } from './files.ts';
import { accessTo, type ClientConnection } from './member-flags.ts';
import type { Paths } from './paths.ts';
import { Problem } from '../terminal/problem.ts';
import { requireState } from './state.ts';

type Shell = 'posix' | 'fish';

/** @throws Problem if the directory has no cluster */
export function printEnvironment(paths: Paths, flags: Flags): void {
  const shell = flags.choice('shell', ['sh', 'bash', 'zsh', 'fish']) === 'fish' ? 'fish' : 'posix';
  const state = requireState(paths);
  const client = flags.isGiven('client') ? flags.text('client') : undefined;
  const lines =
    client === undefined
      ? environmentLines(accessTo(paths, state), shell)
      : assignments(clientVariables(paths, client), shell);
  const command = client === undefined ? 'env' : `env --client ${client}`;
  // Output on a terminal is not being evaluated, so explain how to do that.
  if (process.stdout.isTTY)
    lines.push(
      shell === 'fish'
        ? `# To set them: ${commandLineFor(`${command} --shell fish`)} | source`
        : `# To set them: eval "$(${commandLineFor(command)})"`,
    );
  process.stdout.write(lines.map((line) => `${line}\n`).join(''));
}

type Variables = Readonly<Record<string, string | undefined>>;

/** @throws Problem if the client has no credentials */
function clientVariables(paths: Paths, client: string): Variables {
  const known = existsSync(paths.clients) ? readdirSync(paths.clients) : [];
  if (!known.includes(client))
    throw new Problem(
      `There are no credentials for a client named ${JSON.stringify(client)}. ` +
        `Declare it under clients in cluster.yaml, and check the output of \`${commandLineFor('up')}\`. ` +
        `Clients with credentials: ${known.join(', ') || 'none'}.`,
    );
  const names = ['ENDPOINTS', 'CACERT', 'CERT', 'KEY', 'USER', 'PASSWORD'].map(
    (name) => `ETCDCTL_${name}`,
  );
  return Object.fromEntries(
    names.map((name) => [name, readIfThere(join(paths.clientDir(client), name))]),
  );
}

export function environmentLines(access: ClientConnection, shell: Shell = 'posix'): string[] {
  const variables = {
    ETCDCTL_ENDPOINTS: access.endpoints.join(','),
    ETCDCTL_CACERT: access.caFile,
    ETCDCTL_CERT: access.certFile,
    ETCDCTL_KEY: access.keyFile,
    ...(access.login && {
      ETCDCTL_USER: access.login.user,
      ETCDCTL_PASSWORD: access.login.password,
    }),
  };
  return assignments(variables, shell);
}

/** Unsets unused variables, which may be left over from another cluster. */
function assignments(variables: Variables, shell: Shell): string[] {
  return Object.entries(variables).map(([name, value]) => {
    if (shell === 'fish')
      return value === undefined ? `set -e ${name}` : `set -gx ${name} ${quoted(value, shell)}`;
    return value === undefined ? `unset ${name}` : `export ${name}=${quoted(value, shell)}`;
  });
}

/** Quotes arbitrary text as one shell word. */
function quoted(text: string, shell: Shell): string {
  if (/^[\w./+:@,-]+$/.test(text)) return text;
  // In fish, a backslash is an escape character even inside single quotes.
  if (shell === 'fish') return `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

// Snippets that connect etcdctl and the TypeScript client to the cluster.
import { commandLineFor } from '../../foundation/platform/index.ts';
import { environmentLines } from './environment.ts';
import type { ClientConnection } from './member-flags.ts';

/** The shell and TypeScript snippets, with headings. */
export function pasteLines(access: ClientConnection): string[] {
  return [...shellLines(access), '', 'TypeScript:', ...clientLines(access).map(indent)];
}

/** Only etcdctl needs these. `binnacle ctl` finds this directory's cluster automatically. */
export function shellLines(access: ClientConnection): string[] {
  // The hints also go to the log, which must not contain the password.
  const set =
    access.login === undefined
      ? environmentLines(access).filter((line) => line.startsWith('export '))
      : [`eval "$(${commandLineFor('env')})"`];
  return [
    `etcdctl (paste into a shell, or run: eval "$(${commandLineFor('env')})"):`,
    ...[...set, 'etcdctl put greeting hello && etcdctl get greeting'].map(indent),
    `Without etcdctl: ${commandLineFor('ctl put greeting hello')}`,
  ];
}

export function clientLines(access: ClientConnection): string[] {
  const { caFile, certFile, keyFile } = access;
  const endpoints = access.endpoints.map(literal).join(', ');
  const lines = [
    "import { Client } from 'binnacle/client';",
    'const client = new Client({',
    `  endpoints: [${endpoints}],`,
  ];
  if (caFile !== undefined && certFile !== undefined && keyFile !== undefined) {
    lines.push('  tls: {');
    lines.push(`    caFile: ${literal(caFile)},`);
    lines.push(`    certFile: ${literal(certFile)},`);
    lines.push(`    keyFile: ${literal(keyFile)},`, '  },');
  }
  if (access.login !== undefined)
    lines.push('  user: process.env.ETCDCTL_USER,', '  password: process.env.ETCDCTL_PASSWORD,');
  return [
    ...lines,
    '});',
    "await client.put('greeting', 'hello');",
    "console.log((await client.get('greeting'))?.text());",
    'client.close();',
  ];
}

/** A TypeScript string literal. */
function literal(text: string): string {
  return `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
}

function indent(line: string): string {
  return `  ${line}`;
}

// Runs a top-level command, or suggests one if the name is unknown.
import { nearest, printable } from '../../foundation/base/index.ts';
import { runEntry, runHelp } from './about.ts';
import { ENTRIES } from './programs.ts';

/** The same code as for an unknown server flag. */
const EXIT_UNKNOWN = 2;
/** Users of etcd's tools tend to type these programs' subcommands directly. */
const PROGRAMS = ['ctl', 'util', 'backup'];

/** Prints any failure and sets the exit code. */
export async function dispatch(word: string, argv: readonly string[]): Promise<void> {
  const [asked = '', ...topic] =
    word === 'help' ? argv.filter((one) => !/^--?h(elp)?$/.test(one)) : [word];
  const entry = ENTRIES.find(({ name }) => name === asked);
  if (word === 'help' && (asked === '' || entry !== undefined)) return runHelp([asked, ...topic]);
  const probePort = Number(process.env['BINNACLE_PROBE_PORT']);
  if (probePort > 0 && probePort < 2 ** 16)
    (await import('./job-probes.ts')).serveJobProbes(Math.floor(probePort));
  if (entry !== undefined) return runEntry(entry, argv);
  process.stderr.write(
    `binnacle: unknown command ${printable(JSON.stringify(asked))}; ${await hint(asked)}\n`,
  );
  process.exitCode = EXIT_UNKNOWN;
}

async function hint(word: string): Promise<string> {
  const names = ENTRIES.map(({ name }) => name);
  const meant = (await nameWithProgram(word)) ?? nearest(word, names);
  return meant === undefined
    ? 'run `binnacle help` to list the commands'
    : `did you mean \`binnacle ${meant}\`?`;
}

async function nameWithProgram(word: string): Promise<string | undefined> {
  for (const { name, load } of ENTRIES) {
    if (!PROGRAMS.includes(name)) continue;
    const commands = (await load?.())?.commands ?? [];
    if (commands.some((command) => command.name.split(' ')[0] === word)) return `${name} ${word}`;
  }
  return undefined;
}

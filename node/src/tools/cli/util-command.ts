// Runs the commands of `binnacle util` under the names of etcd's tools.
import { findCommand, renamed, runProgram } from '../terminal/commands.ts';
import { UTIL } from './util.ts';

/** Prints any failure and sets the exit code. */
export const runUtil = (argv: readonly string[], name: string): Promise<void> =>
  runProgram(renamed(UTIL, name), argv);

/**
 * Runs etcdctl with the commands that moved to etcdutl in 3.6. Backup scripts that were written
 * for 3.5 still use them.
 */
export async function runFormerCtl(argv: readonly string[], name: string): Promise<void> {
  const { CTL } = await import('./ctl.ts');
  const moved = renamed(UTIL, name).commands.filter(
    (command) => command.name.startsWith('snapshot ') || command.name === 'defrag',
  );
  const others = CTL.commands.filter((command) => command.name !== 'defrag');
  await runProgram(renamed({ ...CTL, commands: [...others, ...moved] }, name), argv);
}

/** Returns false if `completion` is not the command. An alias can put global flags before it. */
export async function runCompletion(argv: readonly string[]): Promise<boolean> {
  const [first, ...rest] = findCommand((await import('./ctl.ts')).CTL, argv).words;
  if (first !== 'completion') return false;
  const help = argv.filter((one) => /^--?h(elp)?$/.test(one));
  await (await import('./dispatch.ts')).dispatch(first, [...rest, ...help]);
  return true;
}

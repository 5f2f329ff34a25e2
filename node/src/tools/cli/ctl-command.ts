// Runs `binnacle ctl` without the other commands. Scripts call it in loops, so images/bundle.ts
// builds this module as a single file, which starts faster.
import { CTL } from './ctl.ts';
import { blockOutputOfTool, exit, prepareProcess } from './lifecycle.ts';
import { hasEtcdName } from '../../foundation/platform/process/identity.ts';
import { renamed, runProgram } from '../terminal/commands.ts';

/** Prints any failure and sets the exit code. */
export const runCtl = (argv: readonly string[], name = CTL.name): Promise<void> =>
  runProgram(renamed(CTL, name), argv);

/** Takes the place of main.ts if node/bin/binnacle recognizes the command. */
export async function main(): Promise<void> {
  prepareProcess();
  const argv = process.argv.slice(2);
  blockOutputOfTool(argv);
  await (hasEtcdName() ? runCtl(argv, 'etcdctl') : runCtl(argv.slice(1)));
  exit();
}

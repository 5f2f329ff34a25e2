// Runs `binnacle ctl` without the other commands. Scripts call it in loops, so images/bundle.ts
// builds this module as a single file, which starts faster.
import { CTL } from './ctl.ts';
import { renamed, runProgram } from '../terminal/commands.ts';

/** Prints any failure and sets the exit code. */
export const runCtl = (argv: readonly string[], name = CTL.name): Promise<void> =>
  runProgram(renamed(CTL, name), argv);

// The shared runner of `npm run image` and `npm run release`.
import { exactly, runProgram } from '../node/src/tools/terminal/commands.ts';
import type { FlagSpec, Flags } from '../node/src/tools/terminal/flags.ts';
import { Problem } from './problem.ts';

export interface Script {
  readonly name: string;
  readonly summary: string;
  readonly flags: readonly FlagSpec[];
}

/** Parses the command line and runs the script. User errors are printed without a stack trace. */
export function runScript(
  { name, summary, flags }: Script,
  run: (flags: Flags) => Promise<void>,
): Promise<void> {
  const command = {
    name,
    parameters: '--',
    summary,
    flags,
    run: async (words: readonly string[], given: Flags) => {
      exactly(words, name);
      await run(given).catch((error: unknown) => {
        if (!(error instanceof Problem)) console.error(error);
        throw error;
      });
    },
  };
  const program = { name: 'npm run', summary, flags: [], usageExitCode: 1, commands: [command] };
  return runProgram(program, [name, ...process.argv.slice(2)]);
}

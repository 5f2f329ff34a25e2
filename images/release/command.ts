// Runs the external programs that a release needs.
import { spawnSync } from 'node:child_process';
import { Problem } from '../problem.ts';
import { PROJECT } from '../paths.ts';

export interface CommandOptions {
  /** Shown if the program is missing. */
  readonly advice: string;
  readonly input?: Uint8Array;
  readonly env?: Readonly<Record<string, string>>;
}

/**
 * Returns stdout.
 * @throws Problem with the program's output if it fails
 */
export function run(program: string, args: readonly string[], options: CommandOptions): string {
  const { error, status, stdout, stderr } = spawnSync(program, args, {
    cwd: PROJECT,
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
    env: { ...process.env, ...options.env },
    ...(options.input === undefined ? {} : { input: options.input }),
  });
  if (error !== undefined) {
    const isMissing = 'code' in error && error.code === 'ENOENT';
    const reason = isMissing ? 'not installed' : error.message;
    throw new Problem(`${program}: ${reason}: ${options.advice}`);
  }
  if (status !== 0)
    throw new Problem(
      `'${program} ${args.join(' ')}' exited with status ${status}:\n${stderr}${stdout}`,
    );
  return stdout;
}

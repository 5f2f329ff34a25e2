// Runs a user-supplied command for watch and lock.
import { spawn } from 'node:child_process';
import { wasIgnored } from '../../../foundation/platform/process/signals.ts';

interface ChildEnd {
  /** 0 on success. */
  readonly exitCode: number;
  /** `exit status 3`, `signal: SIGTERM` or a spawn error; empty on success. */
  readonly failure: string;
}

const EXIT_NOT_STARTED = 1;
const EXIT_SIGNAL = 255;
/** Node resets ignored signals in its children. */
const NOHUP = ['/bin/sh', '-c', 'trap "" HUP; exec "$@"', 'sh'];

/**
 * The child gets no standard input, so that it cannot consume lines meant for a surrounding loop.
 */
export function runChild(
  command: readonly string[],
  environment: Readonly<Record<string, string>>,
): Promise<ChildEnd> {
  const [program = '', ...args] = wasIgnored('SIGHUP') ? [...NOHUP, ...command] : command;
  const env = { ...process.env, ...environment };
  for (const name of env['BINNACLE_ADDED']?.split(' ') ?? []) delete env[name];
  return new Promise((resolve) => {
    const child = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit'], env });
    child.once('error', ({ message }) => resolve({ exitCode: EXIT_NOT_STARTED, failure: message }));
    child.once('close', (code, signal) => {
      if (code === 0) resolve({ exitCode: 0, failure: '' });
      else if (code === null) resolve({ exitCode: EXIT_SIGNAL, failure: `signal: ${signal}` });
      else resolve({ exitCode: code, failure: `exit status ${code}` });
    });
  });
}

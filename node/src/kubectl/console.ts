// `kubectl binnacle console`: runs the console in a member pod, with its certificates, and forwards
// a local port to it.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { Problem } from '../terminal/problem.ts';
import type { Kubectl } from './kubectl.ts';
import type { Screen } from './screen.ts';
import { unusedPorts } from '../platform/unused-ports.ts';

export interface ConsoleOptions {
  readonly pod: string;
  /**
   * Used both locally and in the pod, because the console accepts only its own address. 0 picks a
   * free port.
   */
  readonly port: number;
  readonly isWritable: boolean;
}

/**
 * Runs until Ctrl-C or until the pod is gone.
 * @returns the exit code
 */
export async function openConsole(
  kubectl: Kubectl,
  { pod, port: wanted, isWritable }: ConsoleOptions,
  screen: Screen,
): Promise<number> {
  const port = wanted || (await unusedPorts(1))[0]!;
  const start = (args: readonly string[]): ChildProcess =>
    spawn('kubectl', kubectl.line(args), { stdio: ['pipe', 'pipe', 'inherit'] });
  const flags = [`--port=${port}`, '--until-input-ends', ...(isWritable ? ['--write'] : [])];
  const command = ['--', 'binnacle', 'console', ...flags];
  const inside = start(['exec', '-i', pod, '-c', 'binnacle', ...command]);
  const forward = start(['port-forward', `pod/${pod}`, `${port}:${port}`, '--address=127.0.0.1']);
  const ended = Promise.race([inside, forward].map((child) => once(child, 'exit')));
  const interrupted = Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
  try {
    const lines = [lineWith(inside, /http:\S+/), lineWith(forward, /Forwarding from/)];
    const ready = await Promise.race([Promise.all(lines), ended, interrupted]);
    const [url] = /http:\S+/.exec(String(ready[0])) ?? [];
    if (url === undefined) return 1;
    screen.line(`Binnacle console: ${url}`);
    screen.line(`Running in pod ${pod}${isWritable ? '' : ' (read-only)'}. Press Ctrl-C to stop.`);
    const isOver = await Promise.race([ended.then(() => true), interrupted.then(() => false)]);
    if (isOver) throw new Problem(`Lost the connection to pod ${pod}. Start the console again.`);
    return 0;
  } finally {
    // The console in the pod exits when its stdin closes.
    inside.stdin?.end();
    forward.kill();
    inside.kill();
  }
}

/**
 * Keeps draining the output, because kubectl logs every connection and would block on a full pipe.
 */
export function lineWith(child: ChildProcess, wanted: RegExp): Promise<string> {
  return new Promise((resolve) => {
    const lines = createInterface({ input: child.stdout! }); // stdout is a pipe
    lines.on('line', (line) => wanted.test(line) && resolve(line));
  });
}

// Prints the log of a Job while it runs, so that a long restore or verification shows its progress.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Kubectl } from './kubectl.ts';

/** The stream ends with the container, but hangs when the node is gone. */
const DRAIN_MS = 5_000;

export interface LogFollower {
  stop(): Promise<void>;
  /**
   * Prints what the stream missed of the pod's final log.
   * @returns all that was printed
   */
  complete(finalLog: string): string;
}

export function followLog(
  kubectl: Kubectl,
  job: string,
  onLine: (line: string) => void,
): LogFollower {
  const printed: string[] = [];
  const print = (line: string): void => {
    printed.push(line);
    onLine(line);
  };
  const child = spawn('kubectl', kubectl.line(['logs', '--follow', `job/${job}`]), {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  createInterface({ input: child.stdout }).on('line', print);
  const closed = new Promise((resolve) => child.on('close', resolve).on('error', resolve));
  return {
    async stop() {
      const timer = setTimeout(() => child.kill(), DRAIN_MS);
      await closed;
      clearTimeout(timer);
    },
    complete(finalLog) {
      const lines = finalLog.split('\n');
      // A log that the kubelet has rotated no longer starts with the first line.
      const isWhole = printed.length === 0 || lines[0] === printed[0];
      if (isWhole) for (const line of lines.slice(printed.length)) print(line);
      return printed.join('\n');
    },
  };
}

// Runs `binnacle` in a member pod, attached to the user's terminal.
import { spawn } from 'node:child_process';
import { Problem } from '../terminal/problem.ts';
import type { Target } from './cluster-operations.ts';
import type { Kubectl } from './kubectl.ts';
import { reachablePod } from './member-pod.ts';
import { withoutSecrets } from './secret-arguments.ts';

/** @throws Problem when no member pod can be reached */
export async function memberPod({ name, kubectl, commandLine: toType }: Target): Promise<string> {
  const pod = await reachablePod(kubectl, name);
  if (pod !== undefined) return pod;
  throw new Problem(`No pod of ${name} is running on a reachable node: see ${toType('status')}`);
}

/** @returns the exit code of the command */
export async function execIn(
  kubectl: Kubectl,
  pod: string,
  given: readonly string[],
): Promise<number> {
  const args = await withoutSecrets(kubectl, pod, given);
  const hasTerminal = process.stdin.isTTY && process.stdout.isTTY;
  const exec = ['exec', hasTerminal ? '-it' : '-i', pod, '-c', 'binnacle', '--'];
  const child = spawn('kubectl', kubectl.line([...exec, 'binnacle', ...args]), {
    stdio: 'inherit',
  });
  // Ctrl-C also reaches kubectl, which stops the command in the pod.
  process.on('SIGINT', () => undefined);
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code) => resolve(code ?? 1));
  });
}

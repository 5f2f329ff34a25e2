// Keeps passwords and tokens out of the arguments of `kubectl exec`. Those become the query of a URL,
// which the API server's audit log records. The secrets travel on the standard input of a separate
// call, so that the command keeps its own input and its terminal.
import { randomUUID } from 'node:crypto';
import { HIDDEN, HIDDEN_ARGUMENTS } from '../terminal/hidden-arguments.ts';
import { Problem } from '../terminal/problem.ts';
import { URL_CREDENTIALS } from './job-secret.ts';
import { explain, type Kubectl } from './kubectl.ts';

const SECRET_FLAG = /^-+(?!-|no-)[\w-]*(password|token|secret)$/;
const USER_FLAG = /^-+[\w-]*user$/;

const isSecretValue = (flag: string, value: string): boolean =>
  SECRET_FLAG.test(flag) || (USER_FLAG.test(flag) && value.includes(':'));

/** `user add` takes NAME:PASSWORD. Commands can be abbreviated. */
function addsUser(args: readonly string[]): boolean {
  const starts = (command: string) => (word: string) => word !== '' && command.startsWith(word);
  const at = args.findIndex(starts('user'));
  return at >= 0 && args.slice(at + 1).some(starts('add'));
}

/** Hiding another word does no harm, so this errs on that side. */
function isSecret(word: string, at: number, args: readonly string[]): boolean {
  const [flag = '', ...value] = word.split('=');
  return (
    (value.length > 0 && isSecretValue(flag, value.join('='))) ||
    isSecretValue(args[at - 1] ?? '', word) ||
    (word.includes(':') && addsUser(args.slice(0, at))) ||
    URL_CREDENTIALS.test(word) ||
    word === HIDDEN
  );
}

/**
 * Sends the secrets among `args` to the pod.
 * @returns the arguments for `binnacle` in that pod, which work once
 * @throws Problem if the pod does not accept them
 */
export async function withoutSecrets(
  kubectl: Kubectl,
  pod: string,
  args: readonly string[],
): Promise<readonly string[]> {
  const secrets = args.filter(isSecret);
  if (secrets.length === 0) return args;
  const id = randomUUID();
  const save = ['exec', '-i', pod, '-c', 'binnacle', '--', 'binnacle', HIDDEN_ARGUMENTS, id];
  const { code, stderr } = await kubectl.try(save, JSON.stringify(secrets));
  if (code !== 0)
    throw new Problem(
      `Cannot pass the password to pod ${pod}: ${explain(stderr)}\nThe pod must run Binnacle 0.11.0 or later. Without credentials, the command uses the pod's own.`,
    );
  const visible = args.map((word, at) => (isSecret(word, at, args) ? HIDDEN : word));
  return [HIDDEN_ARGUMENTS, id, ...visible];
}

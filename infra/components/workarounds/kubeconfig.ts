// The Kubernetes provider checks its kubeconfig context only when it deploys, so a preview would
// pass with a context that does not exist. This checks it first.
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { parse } from 'yaml';
import { readTextFileSync } from '../../../node/src/foundation/platform/user-files.ts';

/**
 * Returns an error message, or undefined if the context exists or there is no kubeconfig.
 * @param context '' for the current context
 */
export function contextProblem(
  context: string,
  environment: Readonly<Record<string, string | undefined>>,
): string | undefined {
  const files = kubeconfigFiles(environment);
  if (context === '' || files.length === 0) return undefined;
  const found = files.map(contextsOf);
  const names = found.flatMap((each) => each ?? []);
  if (names.includes(context) || found.includes(undefined)) return undefined;
  const known = names.length === 0 ? 'no contexts are defined' : `use one of ${names.join(', ')}`;
  return `there is no context ${context} in ${files.join(', ')}; ${known}`;
}

/** The kubeconfig files that exist. */
export function kubeconfigFiles({
  KUBECONFIG,
  HOME,
}: Readonly<Record<string, string | undefined>>) {
  const listed = (KUBECONFIG ?? '').split(delimiter).filter((path) => path !== '');
  const files = listed.length > 0 ? listed : [join(HOME ?? homedir(), '.kube', 'config')];
  return files.filter((path) => existsSync(path));
}

/** Returns undefined if the file is unreadable, which the provider reports. */
function contextsOf(path: string): string[] | undefined {
  try {
    const { contexts } = parse(readTextFileSync(path, 'configuration')) as {
      contexts?: { name?: unknown }[];
    }; // checked below
    return (contexts ?? []).flatMap(({ name }) => (typeof name === 'string' ? [name] : []));
  } catch {
    return undefined;
  }
}

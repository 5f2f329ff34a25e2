// Runs a block of the manual on the installation under test.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandsOf, runInTerminal, withValues } from '../../../support/manual.ts';
import { repositoryDirectory } from '../../../support/paths.ts';
import type { Kit } from '../kit.ts';

/** Confirms the prompts, and returns the output. */
export async function followSection(
  kit: Kit,
  block: string,
  values: Readonly<Record<string, string>> = {},
): Promise<string> {
  const shell = { cwd: kit.directory, env: await environmentOf(kit) };
  return runInTerminal(withValues(commandsOf(block), values), shell);
}

/** Makes the cluster's namespace the current one, and installs the plugin. */
export async function environmentOf({
  kubectl,
  namespace,
  directory,
}: Pick<Kit, 'kubectl' | 'namespace' | 'directory'>): Promise<NodeJS.ProcessEnv> {
  const file = join(directory, 'kubeconfig');
  const view = await kubectl.run('config', 'view', '--flatten', '--minify', '-o', 'json');
  const config = JSON.parse(view) as { contexts: { context: { namespace?: string } }[] }; // kubectl's own output
  for (const { context } of config.contexts) context.namespace = namespace;
  writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
  const path = `${join(repositoryDirectory, 'node/bin')}:${process.env['PATH']}`;
  return { ...process.env, KUBECONFIG: file, PATH: path };
}

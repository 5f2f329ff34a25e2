// Installs the chart. Helm 3 merges changes itself, whereas Helm 4 uses server-side apply, which
// rejects fields that another manager owns.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { oracle, repositoryDirectory } from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import type { Config, Installation } from './installation.ts';
import type { Kubectl } from './kubectl.ts';
import { RELEASE } from './kit.ts';

const HELM_TIMEOUT_MS = 240_000;

export const chart = (kubectl: Kubectl, directory: string): Installation =>
  chartBy('helm', kubectl, directory);

export const chartByHelm4 = (kubectl: Kubectl, directory: string): Installation =>
  chartBy('helm4', kubectl, directory);

/** @param root the checkout whose chart is installed */
export function chartBy(
  program: 'helm' | 'helm4',
  kubectl: Kubectl,
  directory: string,
  root = repositoryDirectory,
): Installation {
  const helm = async (...args: string[]): Promise<string> => {
    const outcome = await run(oracle(program), ['--namespace', kubectl.namespace, ...args], {
      timeoutMs: HELM_TIMEOUT_MS,
    });
    if (outcome.code !== 0) throw new Error(`helm ${args.join(' ')}: ${outcome.stderr}`);
    return outcome.stdout;
  };
  const upgrade = async (config: Config, flags: readonly string[]): Promise<void> => {
    // The chart has no `local` section.
    const { local: _, ...values } = config;
    const file = join(directory, 'values.json');
    writeFileSync(file, JSON.stringify(values, null, 2));
    await helm(
      'upgrade',
      '--install',
      RELEASE,
      join(root, 'helm/binnacle'),
      '--values',
      file,
      ...flags,
    );
  };
  return {
    name: program === 'helm' ? 'chart' : 'chart, Helm 4',
    apply: (config) => upgrade(config, []),
    upgrade,
    manifest: () => helm('get', 'manifest', RELEASE),
    async remove() {
      await helm('uninstall', RELEASE);
    },
  };
}

// Pulumi's own engine: the one that .ci/build-pulumi.sh has built, or else the one on PATH.
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { isInstalled } from '../../../node/src/tools/kubectl/kubectl.ts';

const cache =
  process.env['PULUMI_CACHE'] ??
  join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'pulumi');

/**
 * It has only the Kubernetes provider, and downloads no plugins. The mapping file is installed
 * last.
 */
export const isBuiltFromSource = existsSync(join(cache, 'bin/kubernetes-terraform-mapping.json'));

export const HOW_TO_GET_ENGINE = 'pulumi is not on PATH; see pulumi.com/docs/install';

export const hasEngine = (): boolean => isBuiltFromSource || isInstalled('pulumi');

/** For PulumiCommand.get, which otherwise searches the PATH of its own process. */
export const ENGINE_LOCATION = isBuiltFromSource ? { root: cache } : {};

/** @param state the directory for the engine's state */
export function engineEnvironment(state: string): Record<string, string> {
  return {
    PULUMI_BACKEND_URL: `file://${state}`,
    PULUMI_CONFIG_PASSPHRASE: '',
    PULUMI_SKIP_UPDATE_CHECK: 'true',
    ...(isBuiltFromSource && {
      PATH: `${join(cache, 'bin')}${delimiter}${process.env['PATH'] ?? ''}`,
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: 'true',
    }),
  };
}

// Resolves a command's engine, configuration and objects.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { managesCa } from '../../node/src/cluster-config/tls.ts';
import { Problem } from '../../node/src/terminal/problem.ts';
import { clusterObjects, type ClusterSetup } from '../objects/index.ts';
import { createSettingsFiles } from '../stack/templates.ts';
import type { Arguments } from './arguments.ts';
import type { Deployment, Engine } from './engine.ts';
import { FIELD_MANAGER, kubectlEngine } from './engine-kubectl.ts';
import { pulumiEngine } from './engine-pulumi.ts';
import { hasKind } from './kind.ts';
import { kubectlOf, type Place } from './place.ts';
import type { Screen } from '../../node/src/kubectl/screen.ts';
import { SettingsFile, type Settings } from './settings.ts';

/** Exit code for when a required program is not installed. */
export const EXIT_MISSING = 2;

export const ENGINES: Readonly<Record<Arguments['engine'], Engine>> = {
  pulumi: pulumiEngine,
  kubectl: kubectlEngine,
};

/**
 * For kind without --engine, uses the engine that deployed the cluster. A new cluster uses Pulumi
 * if it is installed and logged in, and kubectl otherwise.
 */
export async function withEngine(args: Arguments): Promise<Arguments> {
  if (args.target !== 'kind' || args.isEngineGiven || !hasKind()) return args;
  if (kubectlEngine.missing() !== undefined) return args;
  const settings = settingsFile(args).read();
  const { stdout } = await kubectlOf(args, settings).try([
    'get',
    'statefulset',
    settings.config.name,
    '--request-timeout=10s',
    '--show-managed-fields',
    '-o',
    'jsonpath={.metadata.managedFields[*].manager}',
  ]);
  const managers = stdout.split(' ');
  if (managers.some((manager) => manager.startsWith('pulumi-kubernetes'))) return args;
  const isKubectl = managers.includes(FIELD_MANAGER) || pulumiEngine.missing() !== undefined;
  return isKubectl ? { ...args, engine: 'kubectl' } : args;
}

export function settingsFile({ config, stack }: Arguments): SettingsFile {
  if (config === undefined) createSettingsFiles();
  const path =
    config === undefined
      ? fileURLToPath(new URL(`../Pulumi.${stack}.yaml`, import.meta.url))
      : resolve(config); // Pulumi runs in another directory
  if (!existsSync(path))
    throw new Problem(
      `${path} does not exist. Create it, or specify another configuration file with --config.`,
    );
  return new SettingsFile(path);
}

/**
 * The configuration with the command's changes applied, but not saved.
 * @throws Problem if the file is not in stack format, because Pulumi would ignore it and deploy the
 * defaults
 */
export function wantedFile(args: Arguments): SettingsFile {
  const file = settingsFile(args);
  if (args.engine === 'pulumi' && !file.isStack)
    throw new Problem(
      `${file.path}: Pulumi reads only keys under \`config:\` with the prefix \`binnacle:\`, such as binnacle:members: 3. Convert the file, or add --engine kubectl.`,
    );
  if (args.base !== '') {
    const { enabled, registry } = file.read().build;
    if (!enabled && registry === '')
      throw new Problem(
        `--base has no effect: ${file.path} does not set build.enabled or build.registry.`,
      );
    file.set('build.base', args.base);
  }
  if (args.command === 'scale') file.set('members', args.members);
  if (args.command === 'rotate') {
    refuseRotation(file.read(), args.isLeafOnly);
    const key = args.isLeafOnly ? 'certificateGeneration' : 'caGeneration';
    file.set(`tls.${key}`, file.read().config.tls[key] + 1);
  }
  return file;
}

function refuseRotation({ config: { tls } }: Settings, isLeafOnly: boolean): void {
  if (tls.mode === 'plain')
    throw new Problem('There is no certificate to rotate: tls.mode is plain.');
  if (tls.issuer === 'provided')
    throw new Problem(
      'Cannot rotate certificates with tls.issuer: provided. Put new ones in your Secrets, and Binnacle rotates to them.',
    );
  if (!isLeafOnly && !managesCa(tls))
    throw new Problem(
      `Cannot rotate the CA of your issuer ${tls.certManager.issuerName}. Replace it there, and Binnacle rotates to it.`,
    );
}

export const setupOf = ({ config, namespace }: Settings): ClusterSetup => ({
  config,
  namespace,
  managedBy: 'Pulumi',
});

export function deploymentOf(
  { stack }: Arguments,
  { path }: SettingsFile,
  settings: Settings,
  { kubectl }: Place,
  screen: Screen,
): Deployment {
  const wanted = clusterObjects(settings.config, setupOf(settings));
  const print = (line: string): void => screen.line(`  ${line}`);
  return { settings, settingsPath: path, stack, kubectl, wanted, print };
}

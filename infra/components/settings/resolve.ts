// Validates a component's arguments: the plain values at once, and all of them once the Outputs
// have resolved.
import { isDeepStrictEqual } from 'node:util';
import * as pulumi from '@pulumi/pulumi';
import type { z } from 'zod';
import { withoutNulls } from '../../../node/src/operations/cluster-config/fields.ts';
import {
  checkKubernetesConfig,
  type ClusterConfig,
} from '../../../node/src/operations/cluster-config/index.ts';
import { problemsOf } from '../../../node/src/operations/cluster-config/problems.ts';
import { clusterShape } from '../../../node/src/operations/cluster-config/shape.ts';
import { clusterObjects, type ClusterSetup } from '../../objects/index.ts';
import type { ClusterArgs } from '../args.ts';
import { knownValue } from '../workarounds/known-value.ts';
import { stopDeployment } from '../workarounds/stop.ts';
import { isMapping, valueAt, withValueAt, type Path } from './paths.ts';
import { samplesAt, settingsAt } from './samples.ts';

export interface Resolved {
  /** Unknown settings have a sample value. */
  readonly setup: ClusterSetup;
  /** Copies of `setup`, each with another value for one unknown setting. */
  readonly unknownVariants: readonly ClusterSetup[];
  /** The same for the secret settings. */
  readonly secretVariants: readonly ClusterSetup[];
}

/** @throws pulumi.InputPropertiesError */
export function plainConfig(args: ClusterArgs, namespace: pulumi.Input<string>): ClusterConfig {
  // The checks across keys need all values.
  const checked =
    hasOutput(args) || typeof namespace !== 'string'
      ? clusterShape.safeParse(withoutNulls(withoutOutputs(args)))
      : checkKubernetesConfig(args, namespace);
  if (!checked.success) throw validationError(checked.error);
  return checked.data;
}

/** @param declared the result of `plainConfig`, which has selected the resources */
export async function resolve(
  args: ClusterArgs,
  namespace: string,
  declared: ClusterConfig,
): Promise<Resolved> {
  const wholeClients = outputPaths(args).filter(
    (path) => path[0] === 'clients' && path.length === 2,
  );
  if (wholeClients.length > 0) return stopDeployment(mustBePlain(wholeClients));
  const [unknowns, secrets]: [Path[], Path[]] = [[], []];
  let values = withoutOutputs(args);
  for (const path of outputPaths(args)) {
    const output = pulumi.output({ value: valueAt(args, path) });
    const known = await knownValue(output);
    if (known === undefined) unknowns.push(...settingsAt(path));
    else values = withValueAt(values, path, known.value);
    if (await pulumi.isSecret(output)) secrets.push(...settingsAt(path));
  }
  const checked =
    unknowns.length > 0
      ? clusterShape.safeParse(withoutNulls(values))
      : checkKubernetesConfig(values, namespace);
  if (!checked.success) return stopDeployment(validationError(checked.error).message);

  const config = unknowns.reduce(
    (all, path) => withValueAt(all, path, samplesAt(path)[0]),
    checked.data,
  );
  const selecting = outputPaths(args)
    .flatMap(settingsAt)
    .filter((path) => {
      const isUnknown = unknowns.some((each) => isDeepStrictEqual(each, path));
      const possible = isUnknown ? samplesAt(path) : [valueAt(config, path)];
      return possible.some(
        (value) => !hasSameResources(declared, withValueAt(declared, path, value)),
      );
    });
  if (selecting.length > 0) return stopDeployment(mustBePlain(selecting));

  const setup: ClusterSetup = { config, namespace, managedBy: 'Pulumi' };
  const variantsAt = (path: Path): ClusterSetup[] =>
    samplesAt(path)
      .map((value) => withValueAt(setup, ['config', ...path], value))
      .filter((variant) => hasSameResources(config, variant.config));
  return {
    setup,
    unknownVariants: unknowns.flatMap(variantsAt),
    secretVariants: secrets.flatMap(variantsAt),
  };
}

const hasSameResources = (one: ClusterConfig, other: ClusterConfig): boolean =>
  isDeepStrictEqual(one, other) || isDeepStrictEqual(resourcesOf(one), resourcesOf(other));

/**
 * The objects, without the variable ends of their names, and the settings that select resource
 * options.
 */
function resourcesOf(config: ClusterConfig): unknown[] {
  const objects = clusterObjects(config, { namespace: 'default', managedBy: 'Pulumi' });
  return [
    objects.map(({ kind, metadata }) => [kind, metadata.name.replace(/:.*|-[0-9a-f]{8}$/, '')]),
    config.stopped,
    config.storage.ephemeral,
  ];
}

const mustBePlain = (paths: readonly Path[]): string =>
  paths
    .map(
      (path) =>
        `${path.join('.')}: must be a plain value, not an Output, because it determines which resources exist`,
    )
    .join('\n');

/**
 * Both an InputPropertiesError, which Pulumi shows next to the properties in other languages, and a
 * RunError, which it prints without a stack trace.
 */
function validationError({ issues }: z.ZodError): Error {
  const errors = issues
    .flatMap((issue) => problemsOf(issue))
    .map(({ at, message }) => ({ propertyPath: at.join('.'), reason: message }));
  const lines = errors.map(({ propertyPath, reason }) => `  ${propertyPath}: ${reason}`);
  const message = `Invalid cluster configuration:\n${lines.join('\n')}`;
  return Object.assign(
    new pulumi.RunError(message),
    new pulumi.InputPropertiesError({ message, errors }),
  );
}

const isOutput = (value: unknown): boolean =>
  pulumi.Output.isInstance(value) || value instanceof Promise;

const hasOutput = (value: unknown): boolean =>
  isOutput(value) ||
  (typeof value === 'object' && value !== null && Object.values(value).some(hasOutput));

/** A list that contains an Output counts as one. */
const isPending = (value: unknown): boolean =>
  isOutput(value) || (Array.isArray(value) && hasOutput(value));

function outputPaths(value: unknown, path: Path = []): Path[] {
  if (isPending(value)) return [path];
  if (!isMapping(value)) return [];
  return Object.entries(value).flatMap(([key, each]) => outputPaths(each, [...path, key]));
}

function withoutOutputs(value: unknown): unknown {
  if (!isMapping(value)) return value;
  const plain = Object.entries(value).filter(([, each]) => !isPending(each));
  return Object.fromEntries(plain.map(([key, each]) => [key, withoutOutputs(each)]));
}

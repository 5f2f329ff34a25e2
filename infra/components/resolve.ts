// Turns component arguments, which may contain Outputs, into Kubernetes objects. Plain values
// determine which objects exist; their contents may resolve later.
import * as pulumi from '@pulumi/pulumi';
import type { z } from 'zod';
import { checkKubernetesConfig, type ClusterConfig } from '../config.ts';
import { problemsOf } from '../config/problems.ts';
import { keyOf, makersOf, type Groups, type Kit, type Maker } from '../objects/index.ts';
import type { Kind, Manifest } from '../objects/manifest.ts';
import type { ClusterArgs } from './args.ts';
import { clusterShape } from '../config/shape.ts';

/** An object whose contents may not be known yet. */
export interface PendingObject<Of extends Kind = Kind> {
  readonly key: string;
  /** The parts that are already known: kind, name and top-level fields. */
  readonly outline: Manifest<Of>;
  readonly object: pulumi.OutputInstance<Manifest<Of>>;
}

export interface ResolvedCluster {
  /** Accurate for the keys that determine which objects exist. Outputs are replaced by defaults. */
  readonly structure: ClusterConfig;
  readonly kit: pulumi.Output<Kit>;
  readonly groups: Groups<PendingObject>;
  readonly objectsOf: (maker: Maker) => PendingObject[];
}

const DEFAULT_NAMESPACE = 'default';

/**
 * @throws pulumi.InputPropertiesError listing all invalid plain values. An invalid Output fails the
 * deployment when it resolves.
 */
export function resolveCluster(
  args: ClusterArgs,
  namespace: pulumi.Input<string> = DEFAULT_NAMESPACE,
): ResolvedCluster {
  const isPlain = !hasOutput(args) && typeof namespace === 'string';
  const plain = withoutOutputs(args) as object; // an object stays an object
  const outline = isPlain
    ? checkedKit(args, namespace)
    : kitOf(parseShape(plain), DEFAULT_NAMESPACE);
  const kit = pulumi
    .all([pulumi.output(args), namespace])
    .apply(([known, where]) => checkedKit(known, where));
  // Only the sections that it reads, so that the members are not replaced with a backup bucket, for example.
  const objectsOf = ({ make, reads }: Maker): PendingObject[] => {
    const part = Object.entries(args).filter(([key]) => reads.some((read) => read === key));
    const made = pulumi
      .all([pulumi.output({ ...plain, ...Object.fromEntries(part) }), namespace])
      .apply(([known, where]) => make(kitOf(parseShape(known), where)));
    return make(outline).map((object, index) => ({
      key: keyOf(object, outline.config.name),
      outline: object,
      object: made.apply((each) => each[index]!),
    }));
  };
  return { structure: outline.config, kit, groups: mapMakers(outline, objectsOf), objectsOf };
}

/** Separates a required object from the others. */
export function splitOff<Of extends Kind>(
  objects: readonly PendingObject[],
  kind: Of,
  key?: string,
): { readonly main: PendingObject<Of>; readonly others: PendingObject[] } {
  const main = objects.find((each) => each.outline.kind === kind && each.key === (key ?? each.key));
  if (main === undefined) throw new Error(`the cluster has no ${kind}`);
  return { main: main as PendingObject<Of>, others: objects.filter((each) => each !== main) };
}

function kitOf(config: ClusterConfig, namespace: string): Kit {
  return { config, namespace, managedBy: 'Pulumi' };
}

function mapMakers(
  { config }: Kit,
  map: (make: Maker) => readonly PendingObject[],
): Groups<PendingObject> {
  const { cluster, certificates, backup, monitoring } = makersOf(config);
  return {
    cluster: cluster.flatMap(map),
    certificates: certificates.flatMap(map),
    backup: backup.flatMap(map),
    monitoring: monitoring.flatMap(map),
  };
}

function checkedKit(args: unknown, namespace: string): Kit {
  const result = checkKubernetesConfig(args, namespace);
  if (result.success) return kitOf(result.data, namespace);
  throw validationError(result.error.issues);
}

/** Skips the cross-key checks, because some keys may be Outputs. */
function parseShape(args: unknown): ClusterConfig {
  const result = clusterShape.safeParse(args);
  if (result.success) return result.data;
  throw validationError(result.error.issues);
}

/**
 * Both an InputPropertiesError, which Pulumi shows next to the properties in other languages, and a
 * RunError, which it prints without a stack trace.
 */
function validationError(issues: readonly z.core.$ZodIssue[]): Error {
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

/** Whether the value contains an Output or a promise. */
function hasOutput(value: unknown): boolean {
  if (isOutput(value)) return true;
  if (typeof value !== 'object' || value === null) return false;
  return Object.values(value).some(hasOutput);
}

/** Drops keys whose value is an Output or a list that contains one. */
function withoutOutputs(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  const entries = Object.entries(value).filter(([, each]) => {
    const isLeaf = isOutput(each) || Array.isArray(each);
    return (each ?? null) !== null && !(isLeaf && hasOutput(each));
  });
  return Object.fromEntries(entries.map(([key, each]) => [key, withoutOutputs(each)]));
}

// Connects a component's arguments, which may contain Outputs, to the pure builders in
// infra/objects.
//
// The objects' properties do not depend on the resources behind those Outputs. If they did, Pulumi
// would delete the members before it replaces, say, a role that a pod annotation names.
import { isDeepStrictEqual } from 'node:util';
import * as pulumi from '@pulumi/pulumi';
import type { ClusterConfig } from '../../../node/src/operations/cluster-config/index.ts';
import type { ClusterSetup, Manifest } from '../../objects/index.ts';
import type { ClusterArgs } from '../args.ts';
import { plainConfig, resolve, type Resolved } from './resolve.ts';
import { withUnknowns } from './samples.ts';

/** The SDK's argument types have mutable arrays, although it never modifies them. */
export type Mutable<T> = { -readonly [Key in keyof T]: Mutable<T[Key]> };

/**
 * A manifest as constructor arguments. Its `kind` makes the constructor of another kind a type
 * error.
 */
export type ArgsOf<Of extends Manifest> = Pick<Of, 'kind'> & {
  readonly [Field in Exclude<keyof Of, 'apiVersion' | 'kind'>]: pulumi.Output<Mutable<Of[Field]>>;
};

type Annotations = Readonly<Record<string, string>>;

export interface Settings {
  /**
   * Accurate for the keys that determine which resources exist. Outputs are replaced by defaults.
   */
  readonly config: ClusterConfig;
  /** Resolves once all settings have passed validation. */
  readonly namespace: pulumi.Output<string>;
  /** For `dependsOn`: the resources that the arguments come from. */
  readonly sources: pulumi.Output<pulumi.Resource[]>;
  /** The result is unknown or secret only if a setting that affects it is. */
  readonly derive: <T>(compute: (setup: ClusterSetup) => T) => pulumi.Output<T>;
  /**
   * The arguments for the object that `builder` returns. An unknown setting makes only the values
   * that it affects unknown.
   * @param annotations instructions for the Kubernetes provider
   */
  readonly from: <Of extends Manifest>(
    builder: (setup: ClusterSetup) => Of,
    annotations?: Annotations | ((object: Of) => Annotations),
  ) => ArgsOf<Of>;
}

/**
 * The configuration overrides changes by other tools, such as `kubectl scale`, instead of reporting
 * a conflict.
 */
const OVERRIDE = { 'pulumi.com/patchForce': 'true' };

/**
 * @throws pulumi.InputPropertiesError listing all invalid plain values. An invalid Output stops the
 * deployment when it resolves.
 */
export function settingsOf(
  args: ClusterArgs = {},
  namespace: pulumi.Input<string> = 'default',
): Settings {
  const config = plainConfig(args, namespace);
  const resolved = pulumi.output(namespace).apply((where) => resolve(args, where, config));
  const derive: Settings['derive'] = (compute) =>
    resolved.apply((all) => evaluate(all, compute, () => pulumi.unknown));
  return {
    config,
    namespace: derive((setup) => setup.namespace),
    sources: pulumi.output(args).apply((): pulumi.Resource[] => []),
    derive,
    from<Of extends Manifest>(builder: (setup: ClusterSetup) => Of, annotations = {}) {
      const build = (setup: ClusterSetup) => annotated(builder(setup), annotations);
      const outline = build({ config, namespace: 'default', managedBy: 'Pulumi' });
      const { apiVersion: _, kind, ...fields } = outline;
      const outputs = (Object.keys(fields) as (keyof Of)[]).map((field) => [
        field,
        resolved.apply((all) => evaluate(all, (setup) => build(setup)[field], withUnknowns)),
      ]);
      return { kind, ...Object.fromEntries(outputs) } as ArgsOf<Of>;
    },
  };
}

/** @param merge returns what stands for results that differ */
function evaluate<T>(
  { setup, unknownVariants, secretVariants }: Resolved,
  compute: (setup: ClusterSetup) => T,
  merge: (results: T[]) => unknown,
): pulumi.Output<T> {
  const result = compute(setup);
  const othersIn = (variants: readonly ClusterSetup[]) =>
    variants.map(compute).filter((other) => !isDeepStrictEqual(other, result));
  const others = othersIn(unknownVariants);
  const value = others.length === 0 ? result : merge([result, ...others]);
  const isSecret = othersIn(secretVariants).length > 0;
  // An unknown has every type.
  return (isSecret ? pulumi.secret(value) : pulumi.output(value)) as pulumi.Output<T>;
}

function annotated<Of extends Manifest>(
  object: Of,
  added: Annotations | ((object: Of) => Annotations),
): Of {
  const own = typeof added === 'function' ? added(object) : added;
  const annotations = { ...object.metadata.annotations, ...OVERRIDE, ...own };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

// Connects a component's arguments, which may contain Outputs, to the pure builders in infra/objects.
import * as pulumi from '@pulumi/pulumi';
import type { z } from 'zod';
import { checkKubernetesConfig, type ClusterConfig } from '../../node/src/cluster-config/index.ts';
import { problemsOf } from '../../node/src/cluster-config/problems.ts';
import { clusterShape } from '../../node/src/cluster-config/shape.ts';
import type { Kit, Manifest } from '../objects/index.ts';
import type { ClusterArgs } from './args.ts';
import { stopDeployment } from './stop.ts';

/** The SDK's argument types have mutable arrays, although it never modifies them. */
export type Mutable<T> = { -readonly [Key in keyof T]: Mutable<T[Key]> };

/** A manifest as constructor arguments. Its `kind` makes the constructor of another kind a type error. */
export type ArgsOf<Of extends Manifest> = Pick<Of, 'kind'> & {
  readonly [Field in Exclude<keyof Of, 'apiVersion' | 'kind'>]: pulumi.Output<Mutable<Of[Field]>>;
};

export interface Settings {
  /** Accurate for the keys that determine which resources exist. Outputs are replaced by defaults. */
  readonly config: ClusterConfig;
  readonly namespace: pulumi.Output<string>;
  /** All settings, once they have resolved and passed validation. */
  readonly kit: pulumi.Output<Kit>;
  /**
   * The arguments for the object that `builder` returns. They depend only on the Outputs in the
   * sections that it reads, so replacing a backup bucket does not affect the members.
   * @param annotations instructions for the Kubernetes provider
   */
  readonly from: <Of extends Manifest>(
    builder: (kit: Kit) => Of,
    annotations?: Readonly<Record<string, string>>,
  ) => ArgsOf<Of>;
}

/** The configuration overrides changes by other tools, such as `kubectl scale`, instead of reporting a conflict. */
const OVERRIDE = { 'pulumi.com/patchForce': 'true' };

/**
 * @throws pulumi.InputPropertiesError listing all invalid plain values. An invalid Output stops the
 * deployment when it resolves.
 */
export function settingsOf(
  args: ClusterArgs = {},
  namespace: pulumi.Input<string> = 'default',
): Settings {
  const plain = withoutOutputs(args) as object; // an object stays an object
  // The checks across keys need all values.
  const early =
    hasOutput(args) || typeof namespace !== 'string'
      ? clusterShape.safeParse(plain)
      : checkKubernetesConfig(args, namespace);
  if (!early.success) throw validationError(early.error);
  const config = early.data;
  if (config.memberServices.enabled && hasOutput(args.members))
    throw new pulumi.RunError('members: must be a plain value, because memberServices is enabled');

  /** Repeats `builder` until every section that it reads has its Outputs resolved. */
  const build = <Of>(builder: (kit: Kit) => Of, resolved: object = {}): pulumi.Output<Of> =>
    pulumi.all([pulumi.output({ ...plain, ...resolved }), namespace]).apply(([known, where]) => {
      const parsed = clusterShape.safeParse(known);
      if (!parsed.success) return pulumi.output(stop(parsed.error));
      const { object, sections } = tracingReads(builder, kitOf(parsed.data, where));
      const missing = Object.entries(args).filter(
        ([key, value]) => sections.has(key) && hasOutput(value) && !(key in resolved),
      );
      if (missing.length === 0) return object;
      return build(builder, { ...resolved, ...Object.fromEntries(missing) });
    }) as pulumi.Output<Of>; // `apply` flattens the nested Output

  return {
    config,
    namespace: pulumi.output(namespace),
    kit: pulumi.all([pulumi.output(args), namespace]).apply(async ([known, where]) => {
      const checked = checkKubernetesConfig(known, where);
      return checked.success ? kitOf(checked.data, where) : stop(checked.error);
    }),
    from(builder, annotations) {
      const object = build((kit) => annotated(builder(kit), { ...OVERRIDE, ...annotations }));
      return argsOf(builder(kitOf(config, 'default')), object);
    },
  };
}

const kitOf = (config: ClusterConfig, namespace: string): Kit => ({
  config,
  namespace,
  managedBy: 'Pulumi',
});

function tracingReads<Of>(builder: (kit: Kit) => Of, kit: Kit) {
  const sections = new Set<string>();
  const config = new Proxy(kit.config, {
    get(whole, section: keyof ClusterConfig) {
      sections.add(section);
      return whole[section];
    },
  });
  return { object: builder({ ...kit, config }), sections };
}

function annotated<Of extends Manifest>(object: Of, added: Readonly<Record<string, string>>): Of {
  const annotations = { ...object.metadata.annotations, ...added };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** A constructor takes an Output for each top-level field. `outline` has the same fields as `object`. */
function argsOf<Of extends Manifest>(outline: Of, object: pulumi.OutputInstance<Of>): ArgsOf<Of> {
  const { apiVersion: _, kind, ...fields } = outline;
  const outputs = Object.keys(fields).map((key) => [
    key,
    object.apply((all) => all[key as keyof Of]),
  ]);
  return { kind, ...Object.fromEntries(outputs) } as ArgsOf<Of>;
}

const stop = (error: z.ZodError): Promise<never> => stopDeployment(validationError(error).message);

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

// The stack configuration schema: the cluster keys plus the deployment target.
import { z } from 'zod';
import { architectureIn } from '../../images/architecture.ts';
import type { ClusterArgs } from '../components/args.ts';
import {
  checkKubernetesConfig,
  type ClusterConfig,
} from '../../node/src/operations/cluster-config/index.ts';
import {
  choice,
  flag,
  objectName,
  section,
  text,
} from '../../node/src/operations/cluster-config/fields.ts';
import { image } from '../../node/src/operations/cluster-config/pods.ts';
import {
  problemsOf,
  suggestion,
  type ConfigProblem,
} from '../../node/src/operations/cluster-config/problems.ts';
import { clusterShape } from '../../node/src/operations/cluster-config/shape.ts';

const GENERATED_CONTEXT = 'image';

/** Keys that exist only in a stack. */
const stackShape = section({
  namespace: objectName('the name of a namespace').min(1).default('default'),
  /** The kubeconfig context. Empty uses the current one. */
  context: text('the name of a context').default(''),
  /** Identifies the settings file; see same-settings.ts. */
  settingsId: text('the ID of the settings').default(''),
  build: section({
    /**
     * Deploys the image of another stack instead of building one. Takes precedence over the keys
     * below.
     */
    fromStack: text('a stack, such as binnacle-image/v1').default(''),
    builder: choice('ImageBuilder', ['auto', 'command', 'provider']).default('auto'),
    /** Builds the image and pushes it to this registry. Takes precedence over `enabled`. */
    registry: image.shape.registry.unwrap().default(''),
    /** Builds the image and loads it into a kind cluster. */
    enabled: flag().default(false),
    kindCluster: text('the name of a kind cluster').default('binnacle'),
    platform: text('a platform, such as linux/amd64')
      .refine((value) => value === '' || architectureIn(value) !== undefined, {
        error: 'must be linux/amd64 or linux/arm64',
      })
      .default(''),
    /**
     * The Debian image that provides the libraries. Empty uses the one pinned in the Dockerfile.
     */
    base: text('an image, such as debian:bookworm-slim').default(''),
    /** Relative to infra/dist. */
    context: text('a directory').default(GENERATED_CONTEXT),
  }).prefault({}),
});

export interface StackSettings extends z.output<typeof stackShape> {
  /** As the user wrote it. */
  readonly cluster: ClusterArgs;
  /** With defaults applied. */
  readonly config: ClusterConfig;
}

/** The arguments for the build of the image. */
export const buildArgsOf = ({
  build: { platform, base, context },
  config,
}: Pick<StackSettings, 'build' | 'config'>) => ({
  platform,
  base,
  tagPrefix: `${config.image.tag}`,
  ...(context !== GENERATED_CONTEXT && { context }),
});

export const loadsIntoKind = ({ enabled, registry }: StackSettings['build']): boolean =>
  enabled && registry === '';

/** A loaded image is in no registry, so the nodes must not try to pull it. */
export const pullPolicyOnKind = ({ image }: ClusterConfig) =>
  image.pullPolicy === 'Never' ? 'Never' : 'IfNotPresent';

/** `local` applies only to local clusters. */
const CLUSTER_KEYS = Object.keys(clusterShape.shape).filter((key) => key !== 'local');
const STACK_KEYS = Object.keys(stackShape.shape);
const KNOWN_KEYS: readonly string[] = [...CLUSTER_KEYS, ...STACK_KEYS];
/** Always strings, even if they look like numbers or booleans. */
const TEXT_KEYS = new Set(['name', 'namespace', 'context', 'settingsId']);

/** Decodes a stack value. `pulumi config set` stores numbers, lists and mappings as strings. */
export function stackValue(key: string, written: unknown): unknown {
  if (TEXT_KEYS.has(key))
    return typeof written === 'number' || typeof written === 'boolean' ? `${written}` : written;
  if (typeof written !== 'string') return written;
  try {
    return JSON.parse(written) as unknown;
  } catch {
    return written; // the schema reports the error
  }
}

/** @param values keyed without the `binnacle:` prefix */
export function checkStack(
  values: Readonly<Record<string, unknown>>,
): { readonly settings: StackSettings } | { readonly problems: readonly ConfigProblem[] } {
  const pick = (keys: readonly string[]) =>
    Object.fromEntries(
      keys.flatMap((key) => ((values[key] ?? null) === null ? [] : [[key, values[key]]])),
    );
  const cluster = pick(CLUSTER_KEYS);
  const stack = stackShape.safeParse(pick(STACK_KEYS));
  const config = checkKubernetesConfig(cluster, stack.data?.namespace);
  const unknown = Object.keys(values).filter((key) => !KNOWN_KEYS.includes(key));
  if (stack.success && config.success && unknown.length === 0)
    return { settings: { ...stack.data, cluster, config: config.data } };
  return {
    problems: [
      ...unknown.map((key) => ({ at: [key], message: `unknown key; ${hintFor(key)}` })),
      ...(stack.error?.issues ?? []).flatMap((issue) => problemsOf(issue, stackShape)),
      ...(config.error?.issues ?? []).flatMap((issue) => problemsOf(issue)),
    ],
  };
}

/** `pulumi config set tls.mode plain` creates a key with a dot in its name, not a nested one. */
function hintFor(key: string): string {
  const [section = ''] = key.split('.');
  return key !== section && KNOWN_KEYS.includes(section)
    ? `set nested keys with --path: pulumi config set --path ${key} …`
    : suggestion(key, KNOWN_KEYS);
}

// The content of kit.json: the settings that jobs read, and the facts that only the installer knows.
import { z } from 'zod';
import { text } from './fields.ts';
import { withoutUsualKeys } from './provided-secrets.ts';
import { clusterShape, type ClusterConfig } from './shape.ts';

const { members, stopped, storage, tls, backup, bootstrap, clients } = clusterShape.shape;
const { commonLabels, commonAnnotations } = clusterShape.shape;

const settings = z.object({
  members: members.unwrap(),
  stopped,
  storage: storage.unwrap(),
  tls: tls.unwrap(),
  backup,
  bootstrap,
  clients,
  commonLabels,
  commonAnnotations,
});

/** Jobs do not read these keys of a section, so a change must not restart them. */
const INSTALLER_ONLY = {
  // `installer` has the class as it was resolved.
  storage: [
    'class',
    'templateSize',
    'templateClass',
    'ephemeral',
    'quota',
    'autoDefragment',
    'dataCheck',
  ],
  tls: ['renewal'],
  backup: ['schedule', 'continuous', 'archive', 'resources', 'startEmpty', 'maxAgeHours'],
} as const;

/** Nor do they read these nested keys. */
const INSTALLER_ONLY_PATHS = [
  /^tls\.certManager\.(issuerGroup|keyAlgorithm)$/,
  /^backup\.secondary\.schedule$/,
  /\.(credentialsSecret|podLabels)$/,
  // `installer` has these as they were resolved.
  /^backup\.destination\.volume\.(size|class)$/,
];

const isInstallerOnly = (path: string): boolean =>
  INSTALLER_ONLY_PATHS.some((one) => one.test(path)) ||
  Object.entries(INSTALLER_ONLY).some(([section, keys]) =>
    keys.some((key) => path === `${section}.${key}`),
  );

const name = text('a name').min(1, { error: 'must be a name' });

const installer = z.object(
  {
    /** The StatefulSet name, which prefixes all other names. */
    name,
    namespace: name,
    /** Of the members' claims; '' for the default one. */
    storageClass: text('a name'),
    /** Set if the reconciler, not the installer, creates and expands the backup volume. */
    backupClaim: z.object({ size: name, storageClass: text('a name') }).exactOptional(),
  },
  { error: 'is missing, so another release wrote the file; deploy the same version as the image' },
);

/** `installer` is first, because its error explains the others. */
export const jobSettings = z.object(
  { installer, ...settings.shape },
  { error: 'must be an object' },
);

export type Installer = z.output<typeof installer>;
export type JobSettings = z.output<typeof jobSettings>;

/** The keys of a section that jobs read. */
export type JobSection<Name extends keyof typeof INSTALLER_ONLY> = Readonly<
  Omit<JobSettings[Name], (typeof INSTALLER_ONLY)[Name][number]>
>;

/** A section has `keys`, and a map or list of sections has `each`. */
interface KeyTree {
  readonly keys?: Readonly<Record<string, KeyTree>>;
  readonly each?: KeyTree;
  readonly default?: unknown;
}

function treeOf(schema: z.core.$ZodType, path: readonly string[]): KeyTree {
  if (schema instanceof z.ZodOptional) return treeOf(schema.unwrap(), path);
  if (schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault)
    return { ...treeOf(schema.unwrap(), path), default: schema.def.defaultValue };
  if (schema instanceof z.ZodObject) {
    const keys = Object.entries<z.core.$ZodType>(schema.shape)
      .filter(([key]) => !isInstallerOnly([...path, key].join('.')))
      .map(([key, inner]) => [key, treeOf(inner, [...path, key])] as const);
    return { keys: Object.fromEntries(keys) };
  }
  const entry =
    schema instanceof z.ZodRecord
      ? schema.valueType
      : schema instanceof z.ZodArray && schema.element;
  return entry instanceof z.ZodObject ? { each: treeOf(entry, [...path, '*']) } : {};
}

/** The keys of the configuration that kit.json has. The chart gets them as files/job-keys.json. */
export const JOB_KEYS = treeOf(settings, []);

const isMap = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * Keeps only the keys of `tree`, without disabled entries and the settings of another `kind`.
 * Mirrors binnacle.select in the chart.
 */
function select(value: unknown, { keys, each }: KeyTree): unknown {
  if (each && Array.isArray(value)) return value.map((entry) => select(entry, each));
  if (!isMap(value) || (keys ?? each) === undefined) return value;
  const kept = Object.entries(value).flatMap(([key, inner]) => {
    const tree = keys && Object.hasOwn(keys, key) ? keys[key] : each;
    if (tree === undefined || inner === undefined) return [];
    const isUnused = each
      ? isMap(inner) && inner['enabled'] === false
      : keys?.['kind'] && tree.keys && key !== value['kind'];
    return isUnused ? [] : [[key, select(inner, tree)] as const];
  });
  return Object.fromEntries(kept);
}

/** Drops every key that this release's jobs do not read, such as those of a newer release. */
export function withJobKeys<T>(value: T): T {
  // The type still lists the keys that were dropped.
  return select(value, { keys: { ...JOB_KEYS.keys, installer: {} } }) as T;
}

/** What an installer writes to kit.json. Mirrors binnacle.kit in the chart. */
export function jobSettingsOf(config: ClusterConfig, facts: Installer) {
  const tls = { ...config.tls, provided: withoutUsualKeys(config.tls.provided) };
  const selected = withJobKeys({ ...config, tls, installer: facts });
  const { enabled, verify } = config.backup;
  if (enabled) return selected;
  // `verify` also decides whether bootstrap.from accepts an unverified backup.
  const isUsed = config.bootstrap.from.destination.kind !== 'none';
  return { ...selected, backup: isUsed ? { enabled, verify } : undefined };
}

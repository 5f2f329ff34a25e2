// kit.json: the jobs' configuration, written by the chart or the Pulumi program and mounted from
// the <name>-config ConfigMap. Unknown fields are ignored, because a newer release may have written
// it. Import only types from here in members, which do not load zod.
import { z } from 'zod';
import { integerFrom, nonEmpty } from '../platform/json-record.ts';
import {
  ACCESSES,
  PREFIX_LIMITS,
  RATE_LIMITS,
  SECRET_ITEMS,
  type KitClient,
} from './kit-clients.ts';
import { SERVER_SIDE_ENCRYPTIONS, type KitDestination } from './kit-destination.ts';

/** `issuerName` is '' if the kit asks cert-manager for a CA. */
const certManager = z.object({ issuerName: z.string(), issuerKind: nonEmpty });

const secrets = z.object({ serverSecret: nonEmpty, peerSecret: nonEmpty, clientSecret: nonEmpty });

/** Its Secrets are those that members and clients mount. Only the reconciler writes them. */
const tls = z.object({
  mode: z.enum(['plain', 'server', 'mutual']),
  issuer: z.enum(['self', 'cert-manager', 'provided']),
  /** Incremented by the user to rotate the CA. */
  caGeneration: integerFrom(1),
  /** Incremented by the user to reissue the leaf certificates. Defaults to 1. */
  certificateGeneration: integerFrom(1).exactOptional(),
  caLifetimeDays: integerFrom(1),
  certificateLifetimeDays: integerFrom(1),
  extraSans: z.array(z.string()),
  ...secrets.shape,
  /**
   * Set with that issuer, except by releases before 0.5, whose members mount the issuer's Secrets.
   */
  certManager: certManager.exactOptional(),
  provided: secrets.exactOptional(),
  /** Further CAs to trust. */
  trustBundle: z
    .object({ kind: z.enum(['ConfigMap', 'Secret']), name: nonEmpty, key: nonEmpty })
    .exactOptional(),
  /** How long a rotation waits for clients to load a Secret. Defaults to the reconciler's flag. */
  clientGraceSeconds: integerFrom(0).exactOptional(),
  /** An old CA stays trusted until no client has used it for this long. Absent means 0. */
  oldCaIdleMinutes: integerFrom(0).exactOptional(),
  /** Deployments do not wait for the grace period of a rotation that disconnects nobody. */
  rotateInBackground: z.boolean().exactOptional(),
  /** Members trust the CA that signed their certificate, and none above it. */
  pinIssuer: z.boolean().exactOptional(),
});

const strings = z.record(z.string(), z.string()).exactOptional();
const commonMetadata = z.object({ labels: strings, annotations: strings });

/** What the claims of members should be. Fields that have their default value are absent. */
const storage = z.object({
  /** A Kubernetes quantity, such as 8Gi. */
  size: nonEmpty,
  /** Raised by the user to replace the volumes. Defaults to 1. */
  generation: integerFrom(1).exactOptional(),
  class: nonEmpty.exactOptional(),
  ...commonMetadata.shape,
});

const location = { prefix: z.string(), endpoint: z.string() };

const destination: z.ZodType<KitDestination> = z.discriminatedUnion(
  'kind',
  [
    z.object({ kind: z.literal('volume'), path: nonEmpty }),
    z.object({
      kind: z.literal('s3'),
      bucket: nonEmpty,
      ...location,
      region: z.string(),
      forcePathStyle: z.boolean(),
      serverSideEncryption: z.enum(SERVER_SIDE_ENCRYPTIONS),
      kmsKeyId: z.string(),
    }),
    z.object({ kind: z.literal('azure'), account: nonEmpty, container: nonEmpty, ...location }),
    z.object({ kind: z.literal('gcs'), bucket: nonEmpty, ...location }),
  ],
  { error: ({ code }) => (code === 'invalid_union' ? 'one of volume, s3, azure, gcs' : undefined) },
);

/** `storageClass` is '' for the default one. */
const claim = z.object({ size: nonEmpty, storageClass: z.string() });

const backup = z.object({
  destination,
  retention: z.object({ count: integerFrom(0), days: integerFrom(0) }),
  /** '' disables client-side encryption. */
  encryptionKeyFile: z.string(),
  /** Absent if backups are not compressed. */
  compression: z.enum(['none', 'zstd']).exactOptional(),
  verify: z.boolean(),
  /** A new installation serves no clients until a backup is restored. */
  waitForRestore: z.boolean().exactOptional(),
  /** The oldest backups are deleted before their retention ends if the next one would not fit. */
  pruneWhenFull: z.boolean().exactOptional(),
  /** Set if the reconciler, not the deployment tool, creates and expands the backup volume. */
  claim: claim.exactOptional(),
});

/** What it inherits from `backup` is already applied. */
const secondaryBackup = backup
  .omit({ waitForRestore: true, pruneWhenFull: true, claim: true })
  .extend({ maxAgeHours: integerFrom(1) });

const bootstrap = z.object({
  destination,
  /** '' when the source has no keys of its own. */
  encryptionKeyFile: z.string(),
  /** Whose backups: `NAMESPACE/NAME`, or `NAME` outside Kubernetes. */
  cluster: z.string(),
  name: z.string(),
  time: z.string(),
  revision: integerFrom(0),
  timeline: z.string(),
  allowUnverified: z.boolean(),
});

const access = z.enum(ACCESSES);
const permission = z.union(
  [
    z.object({ access, prefix: nonEmpty }),
    z.object({ access, key: nonEmpty, rangeEnd: nonEmpty.exactOptional() }),
  ],
  `an access (${ACCESSES.join(', ')}) with a prefix or a key`,
);

const limit = integerFrom(1).exactOptional();

const client: z.ZodType<KitClient> = z.object({
  name: nonEmpty,
  namespace: z.string(),
  commonName: z.string(),
  credentialGeneration: integerFrom(1),
  permissions: z.array(permission),
  limits: z.object(shapeOf([...RATE_LIMITS, ...PREFIX_LIMITS], limit)),
  compacts: z.boolean(),
  secret: z.object({
    name: nonEmpty,
    mountPath: nonEmpty,
    keys: z.object(shapeOf(SECRET_ITEMS, nonEmpty)),
  }),
});

export const kitFile = z.object({
  /** The StatefulSet name, which prefixes all other names. */
  name: nonEmpty,
  namespace: nonEmpty,
  clusterDomain: nonEmpty,
  members: integerFrom(1),
  stopped: z.boolean().exactOptional(),
  common: commonMetadata.exactOptional(),
  tls,
  storage,
  backup: backup.nullable().default(null),
  /** backup.secondary; absent when it is not set. */
  secondaryBackup: secondaryBackup.exactOptional(),
  /** bootstrap.from; absent when it is not set. */
  bootstrap: bootstrap.exactOptional(),
  /** Absent when no client is declared. */
  clients: z.array(client).exactOptional(),
});

function shapeOf<Key extends string, Value>(keys: readonly Key[], value: Value) {
  // Every key is set.
  return Object.fromEntries(keys.map((key) => [key, value])) as Record<Key, Value>;
}

type Immutable<T> = { readonly [Key in keyof T]: Immutable<T[Key]> };

export type KitFile = Immutable<z.output<typeof kitFile>>;
/** With `isSecondary`, `backup` holds the settings of the secondary destination. */
export type SelectedKit = KitFile & {
  readonly isSecondary?: true;
  /** With `isSecondary`, the settings of the first destination. */
  readonly firstBackup?: KitFile['backup'];
};
export type KitTls = KitFile['tls'];
export type KitBackup = NonNullable<KitFile['backup']>;
export type KitBootstrap = NonNullable<KitFile['bootstrap']>;
/** Which state bootstrap.from selects at its destination. '' and 0 mean not set. */
export type BootstrapPoint = Omit<KitBootstrap, 'destination' | 'encryptionKeyFile'>;

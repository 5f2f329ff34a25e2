// Reads and validates kit.json. Unknown fields are ignored, because a newer release may have written
// it. index.ts does not export this file, so that members do not load zod.
import { z } from 'zod';
import { RecordError, integerFrom, nonEmpty, parseJsonRecord } from '../platform/json-record.ts';
import { readTextFile } from '../platform/user-files.ts';
import {
  ACCESSES,
  PREFIX_LIMITS,
  RATE_LIMITS,
  SECRET_ITEMS,
  type KitClient,
} from './kit-clients.ts';
import { SERVER_SIDE_ENCRYPTIONS, type KitDestination } from './kit-destination.ts';
import type { KitBackup, KitBootstrap, KitFile, KitTls } from './kit-file.ts';
import type { KitStorage } from './kit-storage.ts';

/** The file is missing or invalid. The message names the field. */
export class KitFileError extends Error {
  constructor(path: string, problem: string) {
    super(`${path}: ${problem}`);
    this.name = 'KitFileError';
  }
}

const secrets = z.object({ serverSecret: nonEmpty, peerSecret: nonEmpty, clientSecret: nonEmpty });

const tls: z.ZodType<KitTls> = z.object({
  mode: z.enum(['plain', 'server', 'mutual']),
  issuer: z.enum(['self', 'cert-manager', 'provided']),
  caGeneration: integerFrom(1),
  certificateGeneration: integerFrom(1).exactOptional(),
  caLifetimeDays: integerFrom(1),
  certificateLifetimeDays: integerFrom(1),
  extraSans: z.array(z.string()),
  ...secrets.shape,
  certManager: z.object({ issuerName: z.string(), issuerKind: nonEmpty }).exactOptional(),
  provided: secrets.exactOptional(),
  trustBundle: z
    .object({ kind: z.enum(['ConfigMap', 'Secret']), name: nonEmpty, key: nonEmpty })
    .exactOptional(),
  clientGraceSeconds: integerFrom(0).exactOptional(),
  oldCaIdleMinutes: integerFrom(0).exactOptional(),
  rotateInBackground: z.boolean().exactOptional(),
  pinIssuer: z.boolean().exactOptional(),
});

const strings = z.record(z.string(), z.string()).exactOptional();
const commonMetadata = z.object({ labels: strings, annotations: strings });

const storage: z.ZodType<KitStorage> = z.object({
  size: nonEmpty,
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

const backup: z.ZodType<KitBackup> = z.object({
  destination,
  retention: z.object({ count: integerFrom(0), days: integerFrom(0) }),
  encryptionKeyFile: z.string(),
  verify: z.boolean(),
  waitForRestore: z.boolean().exactOptional(),
  pruneWhenFull: z.boolean().exactOptional(),
  claim: z.object({ size: nonEmpty, storageClass: z.string() }).exactOptional(),
});

const bootstrap: z.ZodType<KitBootstrap> = z.object({
  destination,
  encryptionKeyFile: z.string(),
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

const kitFile: z.ZodType<KitFile> = z.object({
  name: nonEmpty,
  namespace: nonEmpty,
  clusterDomain: nonEmpty,
  members: integerFrom(1),
  stopped: z.boolean().exactOptional(),
  common: commonMetadata.exactOptional(),
  tls,
  storage,
  backup: backup.nullable().default(null),
  bootstrap: bootstrap.exactOptional(),
  clients: z.array(client).exactOptional(),
});

function shapeOf<Key extends string, Value>(keys: readonly Key[], value: Value) {
  return Object.fromEntries(keys.map((key) => [key, value])) as Record<Key, Value>; // every key is set
}

/** A section that is null is not set. */
const SECTIONS = ['bootstrap', 'certManager', 'provided', 'trustBundle', 'claim'];
const withoutNullSections = (key: string, value: unknown): unknown =>
  value === null && SECTIONS.includes(key) ? undefined : value;

/**
 * The pod's namespace takes precedence, because in a copied namespace the file still names the
 * original.
 * @throws KitFileError
 */
export async function readKitFile(path: string, podNamespace?: string): Promise<KitFile> {
  let text: string;
  try {
    text = await readTextFile(path, 'configuration');
  } catch (error) {
    throw new KitFileError(
      path,
      `cannot be read: ${String(error)}. Is ConfigMap <name>-config mounted?`,
    );
  }
  const kit = parseKitFile(text, path);
  return podNamespace ? { ...kit, namespace: podNamespace } : kit;
}

/**
 * `path` is used in error messages.
 * @throws KitFileError
 */
export function parseKitFile(text: string, path: string): KitFile {
  try {
    return parseJsonRecord(kitFile, text, withoutNullSections);
  } catch (error) {
    throw error instanceof RecordError ? new KitFileError(path, error.message) : error;
  }
}

// The declared clients in kit.json, and the names that the deployment tools and the job agree on.

export const ACCESSES = ['read', 'write', 'readwrite'] as const;

/** A prefix, a single key, or the range [key, rangeEnd). */
export interface KitPermission {
  readonly access: (typeof ACCESSES)[number];
  readonly prefix?: string | undefined;
  readonly key?: string | undefined;
  readonly rangeEnd?: string | undefined;
}

/** Limits on the client's user. */
export const RATE_LIMITS = ['requestsPerSecond', 'bytesPerSecond', 'watchers'] as const;
/**
 * Limits on each prefix that the client can write, because the store does not record a key's
 * author.
 */
export const PREFIX_LIMITS = ['keys', 'storedBytes'] as const;

export type KitLimits = Readonly<
  Partial<Record<(typeof RATE_LIMITS)[number] | (typeof PREFIX_LIMITS)[number], number>>
>;

export const SECRET_ITEMS = [
  'ca',
  'certificate',
  'key',
  'endpoints',
  'username',
  'password',
] as const;

export interface KitClient {
  readonly name: string;
  /** '' for the cluster's namespace. */
  readonly namespace: string;
  /** The common name of a provided certificate, or ''. */
  readonly commonName: string;
  readonly credentialGeneration: number;
  readonly permissions: readonly KitPermission[];
  readonly limits: KitLimits;
  /** Whether the client may compact the history, as kube-apiserver does. */
  readonly compacts: boolean;
  readonly secret: {
    readonly name: string;
    readonly mountPath: string;
    readonly keys: Readonly<Record<(typeof SECRET_ITEMS)[number], string>>;
  };
}

/**
 * The Role that lets the job write a client's Secret. It owns the Secret, so a client that is
 * removed or gets another Secret name leaves none behind.
 */
export const clientRoleName = (
  cluster: { readonly name: string; readonly namespace: string },
  { name, secret }: KitClient,
): string => `${cluster.name}-client-${name}:${cluster.namespace}:${secret.name}`;

/** The Secret in the cluster's namespace that cert-manager issues for a client. */
export const issuedSecretName = (cluster: string, client: string): string =>
  `${cluster}-client-${client}-tls`;

/**
 * The Certificate and Secret that the job adds when a client's user is not named after its
 * generation.
 */
export const reissuedSecretName = (cluster: string, client: string): string =>
  `${cluster}-client-${client}-reissued`;

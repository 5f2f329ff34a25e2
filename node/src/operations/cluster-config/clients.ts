// Applications that get their own credentials, permissions and limits.
import { z } from 'zod';
import { ACCESSES, type KitClient } from '../kubernetes/index.ts';
import {
  choice,
  flag,
  labels,
  objectName,
  secretKey,
  section,
  structural,
  text,
  wholeNumber,
} from './fields.ts';
import { quantityValue } from './quantity.ts';

const NAMESPACE = /^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)?$/;
const BYTES = /^[1-9]\d{0,5}(Ki|Mi|Gi|k|M|G)B?$|^[1-9]\d{0,14}$/;
const MAX_COUNT = 1_000_000_000;

const permission = section({
  prefix: text('a key prefix, such as /shop/').optional().describe('All keys with this prefix.'),
  key: text('a key, such as /shop/lock')
    .optional()
    .describe('A single key, or the first key of a range.'),
  rangeEnd: text('a key, such as /shop/m')
    .optional()
    .describe('The first key after the range that starts at key.'),
  access: choice('Access', ACCESSES).default('read').describe('What the client may do.'),
}).describe('Access to a prefix, a key or a range.');

const bytes = (example: string) => {
  const error = `must be a number of bytes, such as ${example}`;
  const written = z.string().regex(BYTES, { error });
  return z.union([written, z.number().int({ error }).min(1, { error }).max(1e15, { error })], {
    error,
  });
};

const limits = section({
  requestsPerSecond: wholeNumber('a number of requests', 1, MAX_COUNT)
    .optional()
    .describe('Requests per second, on each member.'),
  bytesPerSecond: bytes('10Mi')
    .optional()
    .describe('Bytes of requests and responses per second, on each member.'),
  watchers: wholeNumber('a number of watchers', 1, MAX_COUNT)
    .optional()
    .describe('Open watchers, on each member.'),
  keys: wholeNumber('a number of keys', 1, MAX_COUNT)
    .optional()
    .describe('Keys under each prefix that the client can write.'),
  storedBytes: bytes('1Gi')
    .optional()
    .describe(
      'Bytes, including history, under each prefix that the client can write. Set autoCompaction too.',
    ),
}).meta({ argsName: 'ClientLimits' });

const secretKeys = section({
  ca: secretKey('ca.crt', 'the CA bundle'),
  certificate: secretKey('tls.crt', 'the certificate'),
  key: secretKey('tls.key', 'the private key'),
  endpoints: secretKey('endpoints', 'the client URL'),
  username: secretKey('username', 'the user name'),
  password: secretKey('password', 'the password'),
}).meta({ argsName: 'ClientSecretKeys' });

const secret = section({
  name: objectName('the name of a Secret')
    .default('')
    .describe('Name of the Secret. Empty uses <name>-<client>.'),
  mountPath: text('an absolute path, such as /etc/binnacle')
    .regex(/^\/[ -~]*$/, { error: 'must be an absolute path, such as /etc/binnacle' })
    .default('/etc/binnacle')
    .describe(
      'Where the application mounts the Secret. The ETCDCTL_ variables in the Secret point to files there.',
    ),
  keys: secretKeys.prefault({}).describe('Key names, for programs that expect their own.'),
}).meta({ argsName: 'ClientSecret' });

const kubernetesApiServer = section({
  prefix: text('a prefix, such as /registry')
    .regex(/^(\/[\w-][\w.-]*)+\/?$/, { error: 'must be a path, such as /registry' })
    .default('/registry')
    .describe('The --etcd-prefix of the API server.'),
});

const client = section({
  enabled: flag()
    .default(true)
    .describe('Set to false to remove the client and revoke its credentials.')
    .meta(structural),
  namespace: text('the name of a namespace')
    .regex(NAMESPACE, {
      error: 'must be the name of a namespace: lowercase letters, digits and dashes',
    })
    .default('')
    .describe("Existing namespace for the client's Secret. Empty uses the cluster's."),
  permissions: z
    .array(permission, { error: 'must be a list, such as [{prefix: /shop/, access: readwrite}]' })
    .default([])
    .describe(
      'Keys that the client may access. Each entry has prefix, key, or key and rangeEnd, and access: read (the default), write or readwrite.',
    ),
  limits: limits.prefault({}).describe('Rate limits and quotas. None by default.'),
  kubernetesApiServer: kubernetesApiServer
    .optional()
    .describe('Declares a kube-apiserver, which can write its prefix and compact the history.'),
  credentialGeneration: wholeNumber('the credential generation', 1, 1_000_000)
    .default(1)
    .describe('Increment to replace the key or password, and revoke the previous one.'),
  commonName: text('a common name, such as shop.example.com')
    .regex(/^[ -~]{0,64}$/, { error: 'must be at most 64 printable ASCII characters' })
    .default('')
    .describe("Common name of the client's own certificate (tls.issuer: provided)."),
  podLabels: labels()
    .default({})
    .describe(
      'Labels of the pods that the NetworkPolicy admits, when networkPolicy.clients is set. Empty admits the whole namespace.',
    ),
  secret: secret.prefault({}).describe("The client's Secret."),
}).describe('An application that connects to the cluster.');

export const clients = z
  .record(z.string(), client, {
    error:
      'must be a mapping of names to clients, such as {shop: {permissions: [{prefix: /shop/}]}}',
  })
  .meta(structural)
  .default({})
  .describe(
    'Applications by name. Each gets a Secret with its own credentials, a user, a role and limits. Declaring the first one enables authentication.',
  );

export type ClientConfig = z.output<typeof client>;

interface WithClients {
  readonly name: string;
  readonly clients: Readonly<Record<string, ClientConfig>>;
}

export const hasClients = (config: Pick<WithClients, 'clients'>): boolean =>
  clientEntries(config).length > 0;

/** The enabled clients, sorted by name, like the maps in Helm templates. */
export const clientEntries = (config: Pick<WithClients, 'clients'>): [string, ClientConfig][] =>
  Object.entries(config.clients)
    .filter(([, each]) => each.enabled)
    .sort(([a], [b]) => (a < b ? -1 : 1));

/** kube-apiserver appends a slash to its prefix. */
export const apiServerPrefix = ({ prefix }: { readonly prefix: string }): string =>
  prefix.replace(/\/?$/, '/');

/** The clients as kit.json and the local supervisor use them. */
export function kitClientsOf(config: WithClients): KitClient[] {
  return clientEntries(config).map(([name, each]) => {
    const { kubernetesApiServer: server } = each;
    const amounts = Object.entries(each.limits).flatMap(([key, amount]) =>
      amount === undefined ? [] : [[key, quantityValue(String(amount).replace(/B$/, ''))] as const],
    );
    return {
      name,
      namespace: each.namespace,
      commonName: each.commonName,
      credentialGeneration: each.credentialGeneration,
      permissions:
        server === undefined
          ? each.permissions
          : [...each.permissions, { access: 'readwrite', prefix: apiServerPrefix(server) }],
      limits: Object.fromEntries(amounts),
      compacts: server !== undefined,
      secret: { ...each.secret, name: each.secret.name || `${config.name}-${name}` },
    };
  });
}

// Global flags and the connections that they configure.
import { messageOf } from '../../../foundation/base/index.ts';
import {
  Client,
  type ClientOptions,
  type Login,
  type TlsOptions,
} from '../../../foundation/client/index.ts';
import type { RetryPolicy } from '../../../foundation/client/retry.ts';
import { Transport } from '../../../foundation/client/transport.ts';
import { readPemFileSync } from '../../../foundation/platform/user-files.ts';
import type { Method } from '../../../foundation/wire/index.ts';
import { UsageError } from '../../terminal/errors.ts';
import {
  boolFlag,
  durationFlag,
  intFlag,
  listFlag,
  type FlagSpec,
  type Flags,
} from '../../terminal/flags.ts';
import { CACERT, CERT, KEY, LOGIN_FLAGS, loginOf } from '../../terminal/login.ts';
import { hasEtcdName } from '../../../foundation/platform/process/identity.ts';
import { grpcProxyFor } from '../../../foundation/platform/proxy-settings.ts';
import type { Globals } from '../../terminal/program.ts';
import { localDefaults } from '../local-cluster.ts';
import { DEBUG, printSettings } from './debug.ts';
import { DISCOVERY_FLAGS, discoveredEndpoints, discoveredServerName } from './discovery.ts';
import { FORMAT_FLAGS, formatOf } from './format.ts';
import { podAccess, type PodAccess } from './pod-access.ts';
import { whileReachable } from './reachable.ts';

const DEFAULT_ENDPOINT = '127.0.0.1:2379';
/** Including startup time, an unreachable member is reported within five seconds. */
const REACHABLE_MS = 3_000;

export const GLOBAL_FLAGS: readonly FlagSpec[] = [
  listFlag('endpoints', DEFAULT_ENDPOINT, 'Comma-separated client URLs of the members.'),
  CACERT,
  CERT,
  KEY,
  boolFlag(
    'insecure-skip-tls-verify',
    'Skip server certificate verification. Use only for testing.',
  ),
  boolFlag('insecure-transport', 'Connect without TLS to endpoints that have no scheme.', true),
  ...LOGIN_FLAGS,
  ...DISCOVERY_FLAGS,
  durationFlag('command-timeout', '5s', 'Timeout for short-running commands.'),
  durationFlag(
    'dial-timeout',
    '2s',
    'Accepted for compatibility with etcdctl. --command-timeout includes the time to connect.',
  ),
  durationFlag('keepalive-time', '10s', 'Interval between keepalive pings.'),
  durationFlag('keepalive-timeout', '5s', 'Time to wait for the response to a keepalive ping.'),
  intFlag(
    'max-request-bytes',
    '0',
    "Client-side request size limit in bytes. 0 means that only the server's limit applies.",
  ),
  intFlag('max-recv-bytes', '0', 'Client-side response size limit in bytes. 0 means no limit.'),
  ...FORMAT_FLAGS,
  DEBUG,
];

/** For every command that connects as etcdctl does. */
export const CLIENT_GLOBALS: Globals = {
  flags: GLOBAL_FLAGS,
  environmentPrefix: 'ETCDCTL_',
  defaults: localDefaults,
};

/** Returns undefined outside a pod, or if the flags select other endpoints. */
function podOf(flags: Flags): PodAccess | undefined {
  const isElsewhere =
    flags.text('endpoints') !== DEFAULT_ENDPOINT || flags.text('discovery-srv') !== '';
  return isElsewhere ? undefined : podAccess();
}

/**
 * Returns the endpoints as given, because they appear in the output.
 * @throws UsageError if there are none
 */
export async function endpointsOf(flags: Flags): Promise<string[]> {
  const ofPod = podOf(flags);
  if (ofPod !== undefined) return [ofPod.endpoint];
  const endpoints = (await discoveredEndpoints(flags)) ?? flags.list('endpoints');
  if (endpoints.length === 0) throw new UsageError('--endpoints is empty');
  return endpoints;
}

/** Runs `work` with a client and closes the client afterwards. */
export async function withClient<T>(
  flags: Flags,
  work: (client: Client) => Promise<T>,
  endpoints?: readonly string[],
): Promise<T> {
  using client = new Client(await clientOptions(flags, endpoints));
  const list = (timeoutMs: number) => client.cluster.list({ serializable: true, timeoutMs });
  return await whileReachable(list, work(client), reachableWithinMs(flags));
}

/** An explicit --command-timeout also applies to waiting for a member that is starting. */
function reachableWithinMs(flags: Flags): number {
  return flags.isGiven('command-timeout') ? flags.durationMs('command-timeout') : REACHABLE_MS;
}

/** Like `withClient`, for calls that need the raw wire messages. */
export async function withTransport<T>(
  flags: Flags,
  work: (transport: Transport) => Promise<T>,
  endpoints?: readonly string[],
): Promise<T> {
  const transport = new Transport(await clientOptions(flags, endpoints));
  try {
    const connect = (timeoutMs: number) => transport.pool.ready(Date.now() + timeoutMs);
    return await whileReachable(connect, work(transport), reachableWithinMs(flags));
  } finally {
    transport.close();
  }
}

/**
 * Makes one call.
 * @param retry `repeatable` if the call is idempotent
 */
export function unaryCall<Request, Response>(
  flags: Flags,
  method: Method<Request, Response>,
  request: Partial<Request>,
  retry: RetryPolicy = 'once',
): Promise<Response> {
  return withTransport(flags, (transport) =>
    transport.unary(method, method.request.create(request), { retry }),
  );
}

export async function clientOptions(
  flags: Flags,
  endpoints?: readonly string[],
): Promise<ClientOptions> {
  formatOf(flags); // rejects an unknown format before doing anything
  if (flags.bool('debug')) printSettings(flags, GLOBAL_FLAGS);
  const tls = tlsOf(flags);
  return {
    endpoints: endpoints ?? (await endpointsOf(flags)),
    ...limitsOf(flags),
    ...(tls === undefined ? {} : { tls }),
    ...(await loginOnce(flags)),
  };
}

/** Connection options that apply to any cluster. */
export function limitsOf(flags: Flags): Omit<ClientOptions, 'endpoints'> {
  return {
    timeoutMs: flags.durationMs('command-timeout'),
    keepAliveTimeMs: flags.durationMs('keepalive-time'),
    keepAliveTimeoutMs: flags.durationMs('keepalive-timeout'),
    // Elsewhere, HTTPS_PROXY is meant for S3.
    ...(hasEtcdName() && { proxyFor: (address: string) => grpcProxyFor(address, process.env) }),
    channelOptions: {
      'grpc.max_send_message_length': flags.number('max-request-bytes') || -1,
      'grpc.max_receive_message_length': flags.number('max-recv-bytes') || -1,
    },
  };
}

const logins = new WeakMap<Flags, Promise<Login>>();

/** Prompts for the password at most once, regardless of the number of endpoints. */
export function loginOnce(flags: Flags): Promise<Login> {
  const login = logins.get(flags) ?? callerOf(flags);
  logins.set(flags, login);
  return login;
}

/** The pod's credentials are used only for its own cluster, and only if the user supplies none. */
async function callerOf(flags: Flags): Promise<Login> {
  const given = await loginOf(flags);
  const isGiven = Object.keys(given).length > 0 || flags.text('cert') !== '';
  return isGiven ? given : (podOf(flags)?.login ?? {});
}

/** Returns undefined if no flag requires TLS. An endpoint's scheme can still enable it. */
export function tlsOf(flags: Flags): TlsOptions | undefined {
  const serverName = discoveredServerName(flags);
  const files = tlsFiles(['cacert', 'cert', 'key'], flags);
  const insecureSkipVerify = flags.bool('insecure-skip-tls-verify');
  const isAsked =
    insecureSkipVerify || serverName !== undefined || !flags.bool('insecure-transport');
  const found = files ?? podAccess()?.tls ?? (isAsked ? {} : undefined);
  return found && { ...found, insecureSkipVerify, ...(serverName && { serverName }) };
}

/**
 * Reads the CA, certificate and key files named by three flags. Returns undefined if none is set.
 * @throws UsageError if a file cannot be read, or a certificate has no key
 */
export function tlsFiles(
  names: readonly [string, string, string],
  flags: Flags,
): Pick<TlsOptions, 'ca' | 'cert' | 'key'> | undefined {
  const [ca, cert, key] = names.map((name) => pem(name, flags.text(name)));
  if (ca === undefined && cert === undefined && key === undefined) return undefined;
  if ((cert === undefined) !== (key === undefined))
    throw new UsageError(`--${names[1]} and --${names[2]} must be used together`);
  return { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) };
}

function pem(flag: string, path: string): Uint8Array | undefined {
  if (path === '') return undefined;
  try {
    return readPemFileSync(path, flag.endsWith('key') ? 'key' : 'certificate');
  } catch (error) {
    throw new UsageError(`--${flag}: ${messageOf(error)}`);
  }
}

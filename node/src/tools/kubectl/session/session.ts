// Runs `binnacle` on this machine as if it were in a member pod. In the pod, a second Node.js process
// would count toward the memory limit of the member that is being inspected.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import {
  CLIENT_PORT,
  KubernetesApi,
  PEER_PORT,
  PODS,
  PROBE_PORT,
  SPARE_ORDINAL,
  clusterDomainIn,
} from '../../../operations/kubernetes/index.ts';
import {
  TUNNELS_VARIABLE,
  apiSocketIn,
  memberSocketIn,
  type Tunnels,
} from '../../../foundation/platform/tunnels.ts';
import { STATUS_FILE } from '../../../foundation/wire/backup-status-files.ts';
import { Problem } from '../../terminal/problem.ts';
import { finish, type Finished, type Kubectl } from '../kubectl.ts';
import { reachablePod } from '../member-pod.ts';
import { startApiProxy } from './api-proxy.ts';
import { copyPodFiles, type PodVolume } from './pod-files.ts';
import { forwardPort, requireForwarding } from './port-forward.ts';

/** A console can outlive a rotation of the certificates. */
const REFRESH_MS = 30_000;
/** They describe other clusters, or the plugin itself. */
const FOREIGN_VARIABLE = /^(ETCD|ETCDCTL|BINNACLE|KUBERNETES)_/;

export interface Session extends AsyncDisposable {
  /** Private to this user, and removed with the session. */
  readonly directory: string;
  readonly backupStatusFlag: string;
  capture(args: readonly string[]): Promise<Finished>;
  /** Runs on the user's terminal, and returns the exit status. */
  attach(args: readonly string[]): Promise<number>;
}

export interface SessionOptions {
  readonly kubectl: Kubectl;
  /** The cluster's name. */
  readonly name: string;
  /** The command connects to the peer port. */
  readonly isPeer?: boolean;
}

interface MemberSpec {
  readonly subdomain: string;
  readonly volumes: readonly PodVolume[];
  readonly containers: readonly { readonly args?: readonly string[] }[];
}

/**
 * Undefined if no member pod runs on a reachable node.
 * @throws Problem
 */
export async function openSession(options: SessionOptions): Promise<Session | undefined> {
  const { kubectl, name, isPeer = false } = options;
  const { namespace } = kubectl;
  await using stack = new AsyncDisposableStack();
  const [proxy, pod] = await Promise.all([startApiProxy(kubectl), reachablePod(kubectl, name)]);
  const { directory } = stack.use(proxy);
  if (pod === undefined) return undefined;
  const apiSocket = apiSocketIn(directory);
  const api = stack.adopt(KubernetesApi.fromSocket(apiSocket), (one) => one.close());
  // The API server sets these fields of a StatefulSet's pod.
  const spec = (await api.get(PODS, { namespace, name: pod })).spec as unknown as MemberSpec;
  const copyFiles = () => copyPodFiles({ api, namespace, directory }, spec.volumes, isPeer);
  await Promise.all([
    copyFiles(),
    requireForwarding({ apiSocket, namespace, pod, port: PROBE_PORT }),
  ]);
  stack.use(setInterval(() => void copyFiles().catch(() => {}), REFRESH_MS));
  for (let ordinal = 0; ordinal <= SPARE_ORDINAL; ordinal++)
    for (const port of [CLIENT_PORT, PEER_PORT, PROBE_PORT]) {
      const to = { apiSocket, namespace, pod: `${name}-${ordinal}`, port };
      const server = await forwardPort(memberSocketIn(directory, ordinal, port), to);
      stack.defer(() => void server.close());
    }
  const env = environmentOf(tunnelsOf(directory, options, pod, spec), namespace, pod);
  const resources = stack.move();
  return {
    directory,
    backupStatusFlag: `--backup-status-file=${join(directory, 'backup-status', STATUS_FILE)}`,
    capture: (args) => finish(process.execPath, commandOf(args), '', env),
    attach: (args) => attach(args, env),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

/** @throws Problem when no member pod can be reached */
export async function requireSession(
  target: SessionOptions & { commandLine(command: string): string },
  isPeer = false,
): Promise<Session> {
  const session = await openSession({ ...target, isPeer });
  if (session !== undefined) return session;
  throw new Problem(
    `No pod of ${target.name} is running on a reachable node: see ${target.commandLine('status')}`,
  );
}

function tunnelsOf(
  directory: string,
  { name, kubectl: { namespace } }: SessionOptions,
  pod: string,
  { subdomain, containers }: MemberSpec,
): Tunnels {
  const domain = clusterDomainIn(containers[0]?.args);
  // Only their dots are special in a pattern.
  const [set, service, space, rest] = [name, subdomain, namespace, domain].map((one) =>
    one.replaceAll('.', String.raw`\.`),
  );
  return {
    directory,
    hostPattern: String.raw`^${set}-(\d)\.${service}(\.${space}(\.svc(\.${rest})?)?)?$`,
    ownHost: `${pod}.${subdomain}.${namespace}.svc.${domain}`,
  };
}

function environmentOf(tunnels: Tunnels, namespace: string, pod: string): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(([name]) => !FOREIGN_VARIABLE.test(name));
  return {
    ...Object.fromEntries(kept),
    [TUNNELS_VARIABLE]: JSON.stringify(tunnels),
    BINNACLE_CALLED_AS: 'binnacle',
    BINNACLE_TLS_DIR: join(tunnels.directory, 'tls'),
    POD_NAMESPACE: namespace,
    POD_NAME: pod,
  };
}

const commandOf = (args: readonly string[]): string[] => [
  ...process.execArgv,
  process.argv[1] ?? '',
  ...args,
];

/** Runs `binnacle` on the user's terminal, and returns the exit status. */
export async function attach(
  args: readonly string[],
  env: NodeJS.ProcessEnv = { ...process.env, BINNACLE_CALLED_AS: 'binnacle' },
): Promise<number> {
  const child = spawn(process.execPath, commandOf(args), { env, stdio: 'inherit' });
  // A terminal sends Ctrl-C to both processes, and a second one would end the command at once.
  process.on('SIGINT', () => process.stdin.isTTY || child.kill('SIGINT'));
  for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal));
  const [code] = (await once(child, 'exit')) as [number | null];
  return code ?? 1;
}

// Opens every kind of connection of a cluster with a set of certificates. It uses a member's own
// listeners and dialers, and the addresses that pods, jobs and declared clients are given.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { LookupFunction } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SILENT_LOGGER, messageOf } from '../../../node/src/foundation/base/index.ts';
import { podAccess } from '../../../node/src/tools/cli/ctl/pod-access.ts';
import { readMetrics } from '../../../node/src/foundation/client/member-pages.ts';
import { kitCluster } from '../../../node/src/operations/cluster-access/kit-cluster.ts';
import type { KitFile } from '../../../node/src/operations/cluster-config/index.ts';
import { TestMember } from '../../../node/src/store/peer/testing/harness.ts';
import { peerGet } from '../../../node/src/store/peer/testing/requests.ts';
import { realClock } from '../../../node/src/foundation/platform/index.ts';
import type { Credentials } from '../../../node/src/foundation/platform/x509/trial.ts';
import { podsOf } from '../../../node/src/operations/pod/pods.ts';
import { endpointOf } from '../../../node/src/operations/reconcile/clients/secret-contents.ts';
import { ROLES, type Role } from '../../../node/src/operations/rotation/names.ts';
import { RpcServer } from '../../../node/src/store/rpc/index.ts';
import { buildConfig, type ServerConfig } from '../../../node/src/store/server-flags/index.ts';
import {
  clientSecurity,
  openCertificates,
  peerTlsOf,
  type Certificates,
} from '../../../node/src/store/tls/index.ts';

const TIMEOUT_MS = 20_000;
const POLICY = { accept: 'mutual', advertise: 'https' } as const;

const toLoopback: LookupFunction = (_host, { all }, done) =>
  all ? done(null, [{ address: '127.0.0.1', family: 4 }]) : done(null, '127.0.0.1', 4);

interface Site {
  readonly kit: KitFile;
  readonly config: ServerConfig;
  readonly certificates: Certificates;
}

/** Describes each connection that fails. */
export async function failedConnections(
  kit: KitFile,
  files: Record<Role, Credentials>,
): Promise<string[]> {
  await using stack = new AsyncDisposableStack();
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-handshakes-'));
  stack.defer(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'policy.json'), JSON.stringify(POLICY));
  for (const role of ROLES) {
    const { cert, key, ca } = files[role];
    mkdirSync(join(directory, role));
    for (const [name, text] of Object.entries({ 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca }))
      writeFileSync(join(directory, role, name), text);
  }
  const flags = {
    'discovery-mode': 'kubernetes',
    'kubernetes-statefulset': kit.name,
    'tls-dir': directory,
  };
  const config = buildConfig(new Map(Object.entries(flags)));
  const certificates = { ...(await openCertificates(config, SILENT_LOGGER)), lookup: toLoopback };
  stack.defer(() => certificates.close());
  const notLoaded = certificates.live!.waitingFor;
  if (notLoaded !== undefined) return [notLoaded];
  const site = { kit, config, certificates };
  return [...(await dialPeers(site)), ...(await dialClientPort(site))];
}

async function failuresOf(hosts: readonly string[], dial: (host: string) => Promise<unknown>) {
  const failures: string[] = [];
  for (const host of hosts)
    await dial(host).catch((error: unknown) => failures.push(`${host}: ${messageOf(error)}`));
  return failures;
}

async function dialPeers({ kit, config, certificates }: Site): Promise<string[]> {
  const tls = peerTlsOf(config, certificates)!;
  const pods = podsOf(config.kubernetes!, {
    POD_NAME: `${kit.name}-0`,
    POD_NAMESPACE: kit.namespace,
  });
  const hosts = Array.from({ length: kit.members }, (_, ordinal) => pods.hostOf(ordinal));
  const member = new TestMember(1n, { tls });
  await member.listen('https://127.0.0.1:0');
  return failuresOf(kit.members > 1 ? hosts : [], (host) =>
    peerGet(member.url.replace('127.0.0.1', host), '/raft/probing', { tls, timeoutMs: TIMEOUT_MS }),
  ).finally(() => member.transport.stop(0));
}

async function dialClientPort({ kit, config, certificates }: Site): Promise<string[]> {
  const { tlsDir } = config;
  const job = kitCluster(kit, { tlsDir, clientDir: join(tlsDir, 'client') });
  const inPod = podAccess({ BINNACLE_TLS_DIR: tlsDir })!;
  const urls = [...job.endpoints, inPod.endpoint, endpointOf(kit, POLICY)];
  const server = new RpcServer({
    clock: realClock,
    logger: SILENT_LOGGER,
    maxRequestBytes: 0,
    http1: (_request, responder) => responder.respond(200, {}, 'up 1\n'),
  });
  const security = clientSecurity(config, certificates, inPod.endpoint);
  const { port } = await server.listen({ host: '127.0.0.1', port: 0, ...security });
  return failuresOf(
    [...urls.map((url) => new URL(url).hostname), ...kit.tls.extraSans],
    async (serverName) =>
      readMetrics(`https://127.0.0.1:${port}`, { ...inPod.tls, serverName }, TIMEOUT_MS),
  ).finally(() => server.close({ graceMs: 0 }));
}

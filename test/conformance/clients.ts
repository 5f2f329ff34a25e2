/**
 * Tests unmodified Go, Node, Python, Java and HTTP-only clients over mutual TLS.
 *
 * Each test prints `ok NAME` or `FAIL NAME: why` per line.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePortRange } from '../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { install, type ClientName } from './client-libraries.ts';
import { EtcdctlCluster } from '../support/etcdctl-cluster.ts';
import { conformanceDirectory, scratchDirectory, serverBinary } from '../support/paths.ts';
import { run } from '../support/process.ts';
import type { Report } from '../support/report.ts';

/** The command that runs each client's test, given the directory of its dependencies. */
const TESTS = {
  go: (directory) => [join(directory, 'client')],
  node: (directory) => [process.execPath, '--no-warnings', join(directory, 'test.mjs')],
  python: inPython,
  gateway: inPython,
  java: (directory) => [
    ...['java', '-cp', join(directory, 'lib/*')],
    join(directory, 'src/ClientTest.java'),
  ],
} satisfies Partial<Record<ClientName, (directory: string) => string[]>>;
const clients = Object.keys(TESTS) as (keyof typeof TESTS)[];

function inPython(directory: string): string[] {
  return [join(directory, 'venv/bin/python'), join(directory, 'test.py')];
}

export async function clientTests(report: Report): Promise<void> {
  // Installing mostly waits for downloads. A failed installation is retried and reported below.
  await Promise.allSettled(clients.map(install));
  const directory = scratchDirectory('clients');
  const cluster = await EtcdctlCluster.start({ binary: serverBinary, members: 3, directory });
  try {
    for (const client of clients) {
      await testClient(report, client, clientEnvironment(cluster)).catch((error: unknown) => {
        report.fail(`${client}: the test itself`, error);
      });
    }
  } finally {
    await cluster.stop();
  }
  await testDeclaredClient(report);
}

/** Patroni on a local cluster with the default TLS mode, configured as the manual shows. */
async function testDeclaredClient(report: Report): Promise<void> {
  const cwd = scratchDirectory('declared-client');
  const binnacle = (...args: string[]) =>
    run(join(conformanceDirectory, '../../node/bin/binnacle'), args, { cwd, timeoutMs: 180_000 });
  const clientPort = await freePortRange(2);
  const patroni = { permissions: [{ prefix: '/service/orders/', access: 'readwrite' }] };
  const local = { clientPort, peerPort: clientPort + 1 };
  writeFileSync(
    join(cwd, 'cluster.yaml'),
    JSON.stringify({ members: 1, local, clients: { patroni } }),
  );
  const file = (name: string) => join(cwd, '.binnacle/clients/patroni', name);
  try {
    const { code, stderr } = await binnacle('up', '--detach');
    if (code !== 0) throw new Error(stderr);
    await testClient(report, 'gateway', {
      ENDPOINTS: await eventually('the credentials', () => readFileSync(file('endpoints'), 'utf8')),
      CA_FILE: file('ca.crt'),
      CERT_FILE: file('tls.crt'),
      KEY_FILE: file('tls.key'),
      LOGIN_USER: readFileSync(file('username'), 'utf8'),
      LOGIN_PASSWORD: readFileSync(file('password'), 'utf8'),
    });
  } finally {
    await binnacle('stop');
  }
}

async function testClient(
  report: Report,
  client: keyof typeof TESTS,
  env: Record<string, string>,
): Promise<void> {
  const directory = await install(client);
  const [command, ...args] = TESTS[client](directory);
  const outcome = await run(command!, args, {
    timeoutMs: 180_000,
    env,
  });
  const failuresBefore = report.failures.length;
  for (const [, verdict, test, why] of outcome.stdout.matchAll(/^(ok|FAIL) ([^:\n]+)(.*)$/gm)) {
    const name = `${client}: ${test}`;
    if (verdict === 'ok') report.pass(name);
    else report.fail(name, why);
  }
  const quiet = report.failures.length === failuresBefore;
  if (quiet && (outcome.code !== 0 || !/^ok /m.test(outcome.stdout))) {
    report.fail(`${client}: the test itself`, `ended with ${outcome.code}: ${outcome.stderr}`);
  }
}

/** Runs the Go client to ask the first member of `cluster` for Maintenance.Hash. */
export async function maintenanceHash(cluster: EtcdctlCluster): Promise<number> {
  const [command] = TESTS.go(await install('go'));
  const outcome = await run(command!, ['hash'], { env: clientEnvironment(cluster) });
  if (outcome.code !== 0) throw new Error(`Hash: ${outcome.stderr}`);
  return Number(outcome.stdout);
}

function clientEnvironment(cluster: EtcdctlCluster): Record<string, string> {
  const { caFile, clientCertFile, clientKeyFile } = cluster.certificates!;
  return {
    // Uses a host name: @grpc/grpc-js passes the host as the TLS server name, and Node 26 rejects
    // IP addresses there.
    ENDPOINTS: cluster.endpoints.map((url) => url.replace('127.0.0.1', 'localhost')).join(','),
    CA_FILE: caFile,
    CERT_FILE: clientCertFile,
    KEY_FILE: clientKeyFile,
  };
}

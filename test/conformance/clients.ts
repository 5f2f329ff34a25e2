/**
 * Tests unmodified Go, Node, Python, Java and HTTP-only clients over mutual TLS.
 *
 * Dependencies are cached in directories named after the checksum of the files that pin them. Each
 * test prints `ok NAME`, `FAIL NAME: why` or `SKIP NAME: why` per line.
 */
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePortRange } from '../../node/src/platform/testing/ports.ts';
import { eventually } from '../../node/src/platform/testing/waiting.ts';
import { Cluster } from './lib/cluster.ts';
import {
  cacheSubdirectory,
  conformanceDirectory,
  scratchDirectory,
  serverBinary,
} from './lib/paths.ts';
import { run } from './lib/process.ts';
import type { Report } from './lib/report.ts';

const sources = join(conformanceDirectory, 'clients');
/** Without cgo, as in build-oracles.sh, so that gRPC comes from Go's build cache. */
const GO = ['env', 'CGO_ENABLED=0', 'go'];

interface Client {
  readonly name: string;
  /** Files that pin the dependencies. */
  readonly pins: readonly string[];
  /** Commands that install the dependencies in `directory`. */
  install(directory: string): readonly string[][];
  /** The command that runs the test. */
  test(directory: string): string[];
}

const clients: readonly Client[] = [
  {
    name: 'go',
    pins: ['go.mod', 'go.sum', 'main.go'],
    install: (directory) => [
      [...GO, '-C', join(sources, 'go'), 'build', '-trimpath', '-buildvcs=false', '-o', directory],
    ],
    test: (directory) => [join(directory, 'client')],
  },
  {
    name: 'node',
    pins: ['package.json', 'package-lock.json'],
    install: (directory) => [
      ['npm', 'ci', '--prefix', directory, '--ignore-scripts', '--no-audit'],
    ],
    test: (directory) => [process.execPath, '--no-warnings', join(directory, 'test.mjs')],
  },
  inPython('python'),
  inPython('gateway'),
  {
    name: 'java',
    pins: ['pom.xml'],
    install: (directory) => [
      ['mvn', '-q', '-B', '-f', directory, 'dependency:copy-dependencies', '-DoutputDirectory=lib'],
    ],
    test: (directory) => [
      ...['java', '-cp', join(directory, 'lib/*')],
      join(sources, 'java/src/ClientTest.java'),
    ],
  },
];

function inPython(name: string): Client {
  return {
    name,
    pins: ['requirements.txt'],
    install: (directory) => [
      ['python3', '-m', 'venv', join(directory, 'venv')],
      [join(directory, 'venv/bin/pip'), 'install', '-q', '-r', join(directory, 'requirements.txt')],
    ],
    test: (directory) => [join(directory, 'venv/bin/python'), join(sources, name, 'test.py')],
  };
}

export async function clientTests(report: Report): Promise<void> {
  // Installing mostly waits for downloads. A failed installation is retried and reported below.
  await Promise.allSettled(clients.map(install));
  const directory = scratchDirectory('clients');
  const cluster = await Cluster.start({ binary: serverBinary, members: 3, directory });
  try {
    for (const client of clients) {
      await testClient(report, client, clientEnvironment(cluster)).catch((error: unknown) => {
        report.fail(`${client.name}: the test itself`, error);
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
    await testClient(report, inPython('gateway'), {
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
  client: Client,
  env: Record<string, string>,
): Promise<void> {
  const directory = await install(client);
  const [command, ...args] = client.test(directory);
  const outcome = await run(command!, args, {
    timeoutMs: 180_000,
    env,
  });
  const failuresBefore = report.failures.length;
  for (const [, verdict, test, why] of outcome.stdout.matchAll(
    /^(ok|FAIL|SKIP) ([^:\n]+)(.*)$/gm,
  )) {
    const name = `${client.name}: ${test}`;
    if (verdict === 'ok') report.pass(name);
    else if (verdict === 'FAIL') report.fail(name, why);
    else console.log(`  skip ${name}${why}`);
  }
  const quiet = report.failures.length === failuresBefore;
  if (quiet && (outcome.code !== 0 || !/^ok /m.test(outcome.stdout))) {
    report.fail(`${client.name}: the test itself`, `ended with ${outcome.code}: ${outcome.stderr}`);
  }
}

/** Runs the Go client to ask the first member of `cluster` for Maintenance.Hash. */
export async function maintenanceHash(cluster: Cluster): Promise<number> {
  const go = clients.find((client) => client.name === 'go')!;
  const [command] = go.test(await install(go));
  const outcome = await run(command!, ['hash'], { env: clientEnvironment(cluster) });
  if (outcome.code !== 0) throw new Error(`Hash: ${outcome.stderr}`);
  return Number(outcome.stdout);
}

function clientEnvironment(cluster: Cluster): Record<string, string> {
  const { caFile, clientCertFile, clientKeyFile } = cluster.certificates;
  return {
    // Uses a host name: @grpc/grpc-js passes the host as the TLS server name, and Node 26 rejects
    // IP addresses there.
    ENDPOINTS: cluster.endpoints.map((url) => url.replace('127.0.0.1', 'localhost')).join(','),
    CA_FILE: caFile,
    CERT_FILE: clientCertFile,
    KEY_FILE: clientKeyFile,
  };
}

/** Installs a client's dependencies if they are not cached, and returns their directory. */
async function install(client: Client): Promise<string> {
  const source = join(sources, client.name);
  const hash = createHash('sha256');
  for (const pin of client.pins) hash.update(readFileSync(join(source, pin)));
  const version = hash.digest('hex').slice(0, 12);
  const directory = join(cacheSubdirectory('clients'), `${client.name}-${version}`);
  mkdirSync(directory, { recursive: true });
  cpSync(source, directory, { recursive: true });
  const done = join(directory, '.installed');
  if (existsSync(done)) return directory;
  const began = Date.now();
  for (const [command, ...args] of client.install(directory)) {
    const outcome = await run(command!, args, { timeoutMs: 600_000, cwd: directory });
    if (outcome.code !== 0) {
      throw new Error(`${command} ${args.join(' ')}: ${outcome.stdout}${outcome.stderr}`);
    }
  }
  writeFileSync(done, '');
  console.log(`  installed ${client.name} in ${((Date.now() - began) / 1000).toFixed(1)} s`);
  return directory;
}

/**
 * Installs the client libraries in ../clients. Each is cached, with a copy of its directory, under
 * the checksum of the files that pin its dependencies.
 */
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheSubdirectory, conformanceDirectory } from '../support/paths.ts';
import { run } from '../support/process.ts';

const sources = join(conformanceDirectory, 'clients');
/** Without cgo, as in build-oracles.sh, so that gRPC comes from Go's build cache. */
const GO = ['env', 'CGO_ENABLED=0', 'go'];

interface Client {
  /** Files that pin the dependencies, or that are compiled. */
  readonly pins: readonly string[];
  /** Commands that install the dependencies in `directory`. */
  install(directory: string): readonly string[][];
}

const IN_PYTHON: Client = {
  pins: ['requirements.txt'],
  install: (directory) => [
    ['python3', '-m', 'venv', join(directory, 'venv')],
    [join(directory, 'venv/bin/pip'), 'install', '-q', '-r', join(directory, 'requirements.txt')],
  ],
};

const CLIENTS = {
  go: {
    pins: ['go.mod', 'go.sum', 'main.go', 'matrix.go'],
    install: (directory) => [
      [...GO, '-C', join(sources, 'go'), 'build', '-trimpath', '-buildvcs=false', '-o', directory],
    ],
  },
  node: {
    pins: ['package.json', 'package-lock.json'],
    install: (directory) => [
      ['npm', 'ci', '--prefix', directory, '--ignore-scripts', '--no-audit'],
    ],
  },
  python: IN_PYTHON,
  gateway: IN_PYTHON,
  // python-etcd3 needs an old protobuf, and Patroni is another version than in `gateway`.
  // etcd-client-py has no build for Python 3.15.
  'python-other': { ...IN_PYTHON, pins: ['requirements.txt', '.python-version'] },
  java: {
    pins: ['pom.xml', 'src/Matrix.java'],
    install: (directory) => [
      ['mvn', '-q', '-B', '-f', directory, 'dependency:copy-dependencies', '-DoutputDirectory=lib'],
      ['javac', '--release', '25', '-cp', 'lib/*', '-d', 'classes', 'src/Matrix.java'],
    ],
  },
} satisfies Record<string, Client>;

export type ClientName = keyof typeof CLIENTS;

/** Installs a client's dependencies if they are not cached, and returns their directory. */
export async function install(name: ClientName): Promise<string> {
  const client: Client = CLIENTS[name];
  const source = join(sources, name);
  const hash = createHash('sha256');
  for (const pin of client.pins) hash.update(readFileSync(join(source, pin)));
  const version = hash.digest('hex').slice(0, 12);
  const directory = join(cacheSubdirectory('clients'), `${name}-${version}`);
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
  console.log(`  installed ${name} in ${((Date.now() - began) / 1000).toFixed(1)} s`);
  return directory;
}

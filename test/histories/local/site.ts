// A local cluster, operated through cluster.yaml, `binnacle` and the files that the manual lists.
import * as fs from 'node:fs';
import { join } from 'node:path';
import {
  optionsFromDirectory,
  type ClientOptions,
} from '../../../node/src/foundation/client/index.ts';
import { LAST_RELEASE, rootOf } from '../../e2e/cluster/releases.ts';
import { serverBinary } from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import type { SiteName } from '../history.ts';
import { must } from '../invariants.ts';
import { Site, type Result, type Source, type Surroundings } from '../site.ts';

/** Small databases then have checkpoints, merged segments and snapshots. */
const ENV = { BINNACLE_TEST_THRESHOLD_DIVISOR: '4096', NO_COLOR: '1' };
const COMMAND_LIMIT_MS = 180_000;

export const membersIn = (site: Site): string => `${site.name}/.binnacle/members`;

/** The data directories of the members, without the files and old data beside them. */
export const disksIn = (directory: string): string[] =>
  fs.existsSync(directory) ? fs.readdirSync(directory).filter((name) => /^m\d+$/.test(name)) : [];

export class LocalSite extends Site {
  readonly directory: string;
  /** Relative to the directory of all sites. */
  readonly destination: string;
  readonly #cluster: string;
  readonly #port: number;
  readonly #surroundings: Surroundings;

  /** @param identity the site whose cluster name and destination it has */
  constructor(name: SiteName, surroundings: Surroundings, port: number, identity = name) {
    super(name, surroundings);
    const { directory, setup } = surroundings;
    this.directory = join(directory, name);
    this.destination = setup.sites === 'one destination' ? 'backups' : `backups-${identity}`;
    this.#cluster = setup.sites === 'equal names' ? 'shop' : identity;
    this.#port = port;
    this.#surroundings = surroundings;
  }

  lookalike(): LocalSite {
    const copy = new LocalSite('copy', this.#surroundings, this.#port + 50, this.name);
    copy.runsLastRelease = this.runsLastRelease;
    return copy;
  }

  get asSource(): Source {
    const destination = { kind: 'directory', path: `../${this.destination}` };
    return { cluster: this.#cluster, destination };
  }

  get restoreFlags() {
    return { whole: ['--in-place'], yes: `--yes=${this.#cluster}` };
  }

  get objectsDirectory(): string {
    return join(this.directory, '..', this.destination);
  }

  /** A file in .binnacle. */
  path(name: string): string {
    return join(this.directory, '.binnacle', name);
  }

  protected deploy(): void {
    const { encrypts, backup, ...rest } = this.settings;
    const encryption = encrypts ? { keyFile: '../key' } : undefined;
    const text = JSON.stringify({
      name: this.#cluster,
      local: { clientPort: this.#port, peerPort: this.#port + 1 },
      backup: { ...backup, destination: this.asSource.destination, encryption },
      extraFlags: ['--bcrypt-cost=4'],
      ...rest,
    });
    this.log(`mkdir -p ${this.name} && echo '${text}' > ${this.name}/cluster.yaml`);
    fs.mkdirSync(this.directory, { recursive: true });
    fs.writeFileSync(join(this.directory, 'cluster.yaml'), text);
  }

  commandLine(args: readonly string[]): string {
    return `(cd ${this.name} && binnacle ${args.join(' ')})`;
  }

  async ask(args: readonly string[], timeoutMs = COMMAND_LIMIT_MS): Promise<Result> {
    const old = () => join(rootOf(LAST_RELEASE), 'node/bin/binnacle');
    const options = { cwd: this.directory, env: ENV, timeoutMs };
    const { code, stdout, stderr } = await run(
      this.runsLastRelease ? old() : serverBinary,
      args,
      options,
    );
    return { isOk: code === 0, stdout, output: stdout + stderr };
  }

  async interrupt(afterMs: number, ...args: string[]): Promise<void> {
    this.log(`(cd ${this.name} && timeout -s KILL ${afterMs / 1000} binnacle ${args.join(' ')})`);
    await this.ask(args, afterMs).catch(() => {});
  }

  override async readBackup(name: string, key: string): Promise<string> {
    const flags = [`--name=${name}`, `--prefix=${key}`];
    const args = ['backup', 'export', `../${this.destination}`, ...flags];
    const { isOk, stdout, output } = await this.attempt(...args);
    must(isOk, 'backups', `backup ${name} cannot be read:\n${output}`);
    const lines = stdout.trim().split('\n');
    const records = lines.map((line) => JSON.parse(line) as { key?: string; value?: string });
    return records.find((record) => record.key === key)?.value ?? '';
  }

  start(): Promise<Result> {
    return this.attempt('up', '--detach');
  }

  async reinstall(): Promise<void> {
    await this.run('stop');
  }

  async unapplied(): Promise<string | undefined> {
    const { isOk, stdout, output } = await this.ask(['status', '--json']);
    const { configuration } = JSON.parse(stdout || '{}') as { configuration?: { state: string } };
    must(
      configuration?.state !== 'rejected',
      'advice',
      `${this.name} rejects its file:\n${output}`,
    );
    return isOk && configuration?.state === 'applied' ? undefined : output;
  }

  async copySeed(from: this): Promise<void> {
    if (!fs.existsSync(from.path('clients.seed'))) return;
    const state = `${this.name}/.binnacle`;
    this.log(`mkdir -p -m 700 ${state} && cp ${from.name}/.binnacle/clients.seed ${state}`);
    fs.mkdirSync(this.path(''), { recursive: true, mode: 0o700 });
    await fs.promises.copyFile(from.path('clients.seed'), this.path('clients.seed'));
  }

  /** The processes by name: `supervisor`, `m1` and so on. */
  get processes(): Readonly<Record<string, number>> {
    if (!fs.existsSync(this.path('run.json'))) return {};
    const { supervisorPid, pids } = JSON.parse(fs.readFileSync(this.path('run.json'), 'utf8')) as {
      supervisorPid: number;
      pids: Record<string, number>;
    };
    return { supervisor: supervisorPid, ...pids };
  }

  kill(names = Object.keys(this.processes), signal: 'KILL' | 'STOP' | 'CONT' = 'KILL'): void {
    const { processes } = this;
    if (names.length === 0) return;
    const fields = names.map((name) =>
      name === 'supervisor' ? '.supervisorPid' : `.pids.${name}`,
    );
    this.log(`kill -s ${signal} $(jq '${fields.join(', ')}' ${this.name}/.binnacle/run.json)`);
    for (const name of names) {
      try {
        process.kill(processes[name]!, `SIG${signal}`);
      } catch {
        // It has exited already.
      }
    }
  }

  get endpoints(): string[] {
    const { members, tls } = this.settings;
    const scheme = tls.mode === 'plain' ? 'http' : 'https';
    const ports = Array.from({ length: members }, (_, i) => this.#port + 10 * i);
    return ports.map((port) => `${scheme}://127.0.0.1:${port}`);
  }

  get root(): ClientOptions {
    const { endpoints } = this;
    if (this.settings.tls.mode === 'mutual')
      return { endpoints, tls: this.#pem('pki/ca.crt', 'pki/client.crt', 'pki/client.key') };
    if (!fs.existsSync(this.path('login'))) return { endpoints };
    return { endpoints, user: 'root', password: `${fs.readFileSync(this.path('login/password'))}` };
  }

  async credentialOf(client: string) {
    const directory = `clients/${client}`;
    const { user = '', password = '', tls } = optionsFromDirectory(this.path(directory));
    if (tls === undefined) return { user, password };
    return {
      tls: this.#pem(`${directory}/ca.crt`, `${directory}/tls.crt`, `${directory}/tls.key`),
    };
  }

  #pem(ca: string, cert: string, key: string) {
    const read = (name: string) => fs.readFileSync(this.path(name));
    return { ca: read(ca), cert: read(cert), key: read(key) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.kill();
  }
}

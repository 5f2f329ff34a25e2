// A local cluster, operated through cluster.yaml, `binnacle` and the files that the manual lists.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { optionsFromDirectory, type ClientOptions } from '../../node/src/client/index.ts';
import { run } from '../support/process.ts';
import type { SiteName } from './history.ts';
import { must } from './invariants.ts';
import type { Backup, Credential, Store, Write } from './model.ts';

/** Small databases then have checkpoints, merged segments and snapshots. */
const ENV = { BINNACLE_TEST_THRESHOLD_DIVISOR: '16384', NO_COLOR: '1' };
const COMMAND_LIMIT_MS = 180_000;

export interface Source {
  readonly cluster: string;
  readonly destination: { readonly kind: 'directory'; readonly path: string };
  readonly timeline?: string;
}

export interface Settings {
  readonly name: string;
  readonly members: number;
  readonly local: { readonly clientPort: number; readonly peerPort: number };
  readonly tls: { mode: string; caGeneration: number; certificateGeneration: number };
  readonly clients: Readonly<Record<string, { credentialGeneration: number; permissions: object }>>;
  readonly backup: {
    readonly continuous: boolean;
    readonly destination: Source['destination'];
    readonly compression: string;
    readonly encryption?: { readonly keyFile: string } | undefined;
  };
  readonly bootstrap?: { readonly from: object } | undefined;
  readonly standby?: {
    readonly from?: Source | undefined;
    readonly promote?: string | undefined;
    readonly stepDownFor?: string;
  };
}

export interface Result {
  readonly isOk: boolean;
  readonly stdout: string;
  readonly output: string;
}

export class Site {
  readonly name: SiteName;
  readonly directory: string;
  binary: string;
  settings: Settings;
  readonly earlierSettings: Settings[] = [];

  // The model's view of the site.
  role: 'unused' | 'primary' | 'standby' | 'stepped down' = 'unused';
  store: Store;
  /** Clients are sent to it. */
  hasClients = false;
  mayAcknowledge = false;
  /** The backups that the retention promises, oldest first. */
  backups: Backup[] = [];
  /** The writes since then can be selected by revision or time. */
  archivedSince: Write | undefined;
  /** What the last restore has replaced. */
  undoesTo: Write | undefined;
  /** Runs the last backup or restore again, with the same flags. */
  repeat: (() => Promise<void>) | undefined;
  /** The state in the copies of its data directories. */
  copied: Write | undefined;
  /** Files that were at its destination before it encrypted. */
  plainFiles: ReadonlySet<string> | undefined;
  readonly declared = new Map<string, Credential & { readonly generation: number }>();

  readonly #log: (line: string) => void;

  constructor(
    directory: string,
    from: Pick<Site, 'name' | 'binary' | 'settings' | 'store'>,
    log: (line: string) => void,
  ) {
    ({ name: this.name, binary: this.binary, settings: this.settings, store: this.store } = from);
    this.directory = join(directory, this.name);
    this.#log = log;
  }

  get asSource(): Source {
    return { cluster: this.settings.name, destination: this.settings.backup.destination };
  }

  /** Relative to the directory of all sites. */
  get destination(): string {
    return this.settings.backup.destination.path.replace('../', '');
  }

  /** A file in .binnacle. */
  path(name: string): string {
    return join(this.directory, '.binnacle', name);
  }

  /** Replaces top-level keys of cluster.yaml. */
  write(changes: Partial<Settings>): void {
    this.settings = { ...this.settings, ...changes };
    this.earlierSettings.push(this.settings);
    const text = JSON.stringify(this.settings);
    this.#log(`mkdir -p ${this.name} && echo '${text}' > ${this.name}/cluster.yaml`);
    fs.mkdirSync(this.directory, { recursive: true });
    fs.writeFileSync(join(this.directory, 'cluster.yaml'), text);
  }

  /** For commands that change nothing, which the transcript leaves out. */
  async ask(args: readonly string[], timeoutMs = COMMAND_LIMIT_MS): Promise<Result> {
    const options = { cwd: this.directory, env: ENV, timeoutMs };
    const { code, stdout, stderr } = await run(this.binary, args, options);
    return { isOk: code === 0, stdout, output: stdout + stderr };
  }

  async attempt(...args: string[]): Promise<Result> {
    this.#log(`(cd ${this.name} && binnacle ${args.join(' ')})`);
    const result = await this.ask(args);
    if (!result.isOk) this.#log(result.output.trim().replace(/^/gm, '#   '));
    return result;
  }

  async run(...args: string[]): Promise<string> {
    const { isOk, output } = await this.attempt(...args);
    must(isOk, 'advice', `\`binnacle ${args.join(' ')}\` failed in ${this.name}:\n${output}`);
    return output;
  }

  async interrupt(afterMs: number, ...args: string[]): Promise<void> {
    this.#log(`(cd ${this.name} && timeout -s KILL ${afterMs / 1000} binnacle ${args.join(' ')})`);
    await this.ask(args, afterMs).catch(() => {});
  }

  async status(): Promise<string> {
    return (await this.ask(['status'])).output;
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

  kill(names = Object.keys(this.processes)): void {
    const { processes } = this;
    this.#log(`# kill -9 in ${this.name}: ${names.join(', ')}`);
    for (const name of names) {
      try {
        process.kill(processes[name]!, 'SIGKILL');
      } catch {
        // It has exited already.
      }
    }
  }

  get endpoints(): string[] {
    const { members, local, tls } = this.settings;
    const scheme = tls.mode === 'plain' ? 'http' : 'https';
    const ports = Array.from({ length: members }, (_, i) => local.clientPort + 10 * i);
    return ports.map((port) => `${scheme}://127.0.0.1:${port}`);
  }

  /** @throws if its files do not exist */
  get root(): ClientOptions {
    const { endpoints } = this;
    if (this.settings.tls.mode === 'mutual')
      return { endpoints, tls: this.#pem('pki/ca.crt', 'pki/client.crt', 'pki/client.key') };
    if (!fs.existsSync(this.path('login'))) return { endpoints };
    return { endpoints, user: 'root', password: `${fs.readFileSync(this.path('login/password'))}` };
  }

  /** A copy, as an intruder would keep it. */
  credentialOf(client: string): Credential {
    const directory = `clients/${client}`;
    const { user, password, tls } = optionsFromDirectory(this.path(directory));
    const files = ['ca.crt', 'tls.crt', 'tls.key'].map((name) => join(directory, name));
    const title = `the old credentials of client ${client}`;
    if (tls !== undefined)
      return { title, login: { tls: this.#pem(...(files as [string, string, string])) } };
    return { title, login: { user: user ?? '', password: password ?? '' } };
  }

  #pem(ca: string, cert: string, key: string) {
    const read = (name: string) => fs.readFileSync(this.path(name));
    return { ca: read(ca), cert: read(cert), key: read(key) };
  }
}

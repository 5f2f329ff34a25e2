// Two local clusters in neighbouring directories, of which one is the other's standby.
import * as fs from 'node:fs';
import { get as getPlain } from 'node:http';
import { get as getSecure } from 'node:https';
import { dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import type { StandbyProgress } from '../../node/src/foundation/wire/standby-progress.ts';
import {
  Client,
  optionsFromDirectory,
  type ClientOptions,
} from '../../node/src/foundation/client/index.ts';
import { freePortRange } from '../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { scratchDirectory, serverBinary } from './paths.ts';
import { run } from './process.ts';

const LIMIT_MS = 20 * 60_000;

export interface SiteOptions {
  readonly members: number;
  readonly mode: 'mutual' | 'plain';
  /** Further keys of both cluster.yaml files. */
  readonly settings?: object;
  /** Where a cluster archives. By default, in a directory next to both. */
  readonly destination?: (name: string) => object;
  readonly env?: Record<string, string>;
}

interface RunFile {
  readonly supervisorPid: number;
  readonly pids: Readonly<Record<string, number>>;
  readonly configDigest: string;
  readonly configuration: { readonly state: string; readonly details: readonly string[] };
}

export class Site {
  readonly name: string;
  readonly directory: string;
  readonly endpoints: readonly string[];
  binary = serverBinary;
  readonly #options: SiteOptions;
  #settings: object;

  constructor(
    directory: string,
    names: readonly [string, string],
    port: number,
    options: SiteOptions,
  ) {
    const [name, other] = names;
    const { members, mode } = options;
    const scheme = mode === 'plain' ? 'http' : 'https';
    this.name = name;
    this.directory = join(directory, name);
    this.endpoints = Array.from(
      { length: members },
      (_, i) => `${scheme}://127.0.0.1:${port + 10 * i}`,
    );
    this.#options = options;
    const trust = mode === 'mutual' && { trustBundle: `../${other}/.binnacle/pki/ca.crt` };
    this.#settings = {
      name,
      members,
      tls: { mode },
      local: { clientPort: port, peerPort: port + 1, ...trust },
      backup: { continuous: true, destination: this.#destination },
      ...options.settings,
    };
    fs.mkdirSync(this.path(''), { recursive: true, mode: 0o700 });
    this.write({});
  }

  get #destination(): object {
    const inDirectory = { kind: 'directory', path: `../archive-${this.name}` };
    return this.#options.destination?.(this.name) ?? inDirectory;
  }

  /** `standby.from` for the cluster that follows this one. */
  get asSource(): object {
    return { destination: this.#destination, cluster: this.name };
  }

  get running(): RunFile {
    return JSON.parse(fs.readFileSync(this.path('run.json'), 'utf8')) as RunFile;
  }

  /** A file in .binnacle. */
  path(name: string): string {
    return join(this.directory, '.binnacle', name);
  }

  /** Replaces top-level keys of cluster.yaml. */
  write(settings: object): void {
    this.#settings = { ...this.#settings, ...settings };
    fs.writeFileSync(join(this.directory, 'cluster.yaml'), JSON.stringify(this.#settings));
  }

  /** Resolves when the supervisor has applied the change, or reports `problem`. */
  async edit(settings: object, problem?: RegExp): Promise<void> {
    const before = this.running.configDigest;
    this.write(settings);
    await eventually(
      `${this.name} to read cluster.yaml`,
      () => this.running.configDigest !== before,
    );
    await this.settle(problem);
  }

  async settle(problem?: RegExp): Promise<void> {
    await eventually(`${this.name} to apply cluster.yaml`, () => {
      const { state, details } = this.running.configuration;
      if (problem ? problem.test(details.join('\n')) : state === 'applied') return true;
      throw new Error(`it is ${state}: ${details.join('; ')}`);
    });
  }

  /** @returns stdout */
  async binnacle(...args: string[]): Promise<string> {
    const options = { cwd: this.directory, env: this.#options.env ?? {}, timeoutMs: LIMIT_MS };
    const { code, stdout, stderr } = await run(this.binary, args, options);
    if (code !== 0)
      throw new Error(`binnacle ${args.join(' ')} in ${this.name}: ${stdout}${stderr}`);
    return stdout;
  }

  /** The credentials of a declared client, or else root's. */
  credentials(client?: string): ClientOptions {
    if (client !== undefined) return optionsFromDirectory(this.path(`clients/${client}`));
    const { endpoints } = this;
    if (this.#options.mode === 'mutual') return { endpoints, tls: this.rootFiles };
    if (!fs.existsSync(this.path('login'))) return { endpoints };
    const password = fs.readFileSync(this.path('login/password'), 'utf8');
    return { endpoints, user: 'root', password };
  }

  get rootFiles(): { caFile: string; certFile: string; keyFile: string } {
    const pki = (name: string) => this.path(`pki/${name}`);
    return { caFile: pki('trusted.crt'), certFile: pki('client.crt'), keyFile: pki('client.key') };
  }

  /** What a member reports while it follows. */
  progress(endpoint = this.endpoints[0]!): Promise<StandbyProgress | undefined> {
    const url = `${endpoint}/binnacle/states`;
    const { caFile, certFile, keyFile } = this.rootFiles;
    const read = (file: string) => fs.readFileSync(file);
    return new Promise((resolve, reject) => {
      const request =
        this.#options.mode === 'plain'
          ? getPlain(url)
          : getSecure(url, { ca: read(caFile), cert: read(certFile), key: read(keyFile) });
      request.on('error', reject).on('response', (response) => {
        const report = json(response) as Promise<{ standby?: StandbyProgress }>;
        report.then(({ standby }) => resolve(standby), reject);
      });
    });
  }

  /** What the primary needs to step down for this standby. */
  async token(): Promise<string> {
    const shown = async () => /stepDownFor: (\S+)/.exec(await this.binnacle('status'))?.[1];
    return (await eventually(`${this.name} to print its token`, shown))!;
  }

  /** Resolves when every member has what the source has acknowledged so far. */
  async catchUpWith(source: Site): Promise<void> {
    using root = new Client(source.credentials());
    const { revision } = await root.put('caught-up', '');
    for (const endpoint of this.endpoints) {
      const hasIt = async () => {
        const progress = await this.progress(endpoint);
        if ((progress?.revision ?? 0) >= revision) return true;
        throw new Error(JSON.stringify(progress));
      };
      await eventually(`${this.name} to have revision ${revision}`, hasIt, LIMIT_MS);
    }
  }
}

/** Starts neither cluster. `west` is configured to follow `east`. */
export async function createSites(options: SiteOptions) {
  const directory = fs.realpathSync(scratchDirectory('sites'));
  const ports = await freePortRange(20 * options.members);
  const east = new Site(directory, ['east', 'west'], ports, options);
  const west = new Site(directory, ['west', 'east'], ports + 10 * options.members, options);
  west.write({ standby: { from: east.asSource } });
  return {
    east,
    west,
    endpoints: [...east.endpoints, ...west.endpoints],
    async [Symbol.asyncDispose]() {
      await Promise.allSettled([east, west].map((site) => site.binnacle('stop')));
      fs.rmSync(dirname(east.directory), { recursive: true });
    },
  };
}

export type Sites = Awaited<ReturnType<typeof createSites>>;

/** Follows docs/tasks/standby-clients.md, and resolves when the standby has caught up. */
export async function startSites({ east, west }: Sites, { sharesSeed = true } = {}): Promise<void> {
  await east.binnacle('up', '--detach');
  if (sharesSeed && fs.existsSync(east.path('clients.seed')))
    fs.copyFileSync(east.path('clients.seed'), west.path('clients.seed'));
  await west.binnacle('up', '--detach');
  await east.settle();
  await west.catchUpWith(east);
}

/** Resolves when `to` serves. */
export async function move(from: Site, to: Site): Promise<void> {
  from.write({ standby: { stepDownFor: await to.token() } });
  to.write({ standby: { from: from.asSource, promote: 'planned' } });
  await untilServing(to);
}

export async function untilServing(site: Site): Promise<void> {
  await eventually(`${site.name} to serve`, async () => {
    using client = new Client({ ...site.credentials(), timeoutMs: 2000 });
    return await client.get('caught-up');
  });
}

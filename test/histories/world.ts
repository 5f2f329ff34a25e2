// The sites of one history, and what the operator knows about them.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { randomInt } from 'node:crypto';
import { serverBinary } from '../support/paths.ts';
import { SITES, type Setup, type SiteName } from './history.ts';
import { must, until, type Violation } from './invariants.ts';
import { Store, describe, type Fork, type Write } from './model.ts';
import { Site, type Settings } from './site.ts';
import { Traffic } from './traffic.ts';

export const ENCRYPTION = { keyFile: '../key' };
export const PERMISSIONS = [{ prefix: '/app/', access: 'readwrite' }];
const PORTS_PER_SITE = 100;

export class World {
  readonly directory: string;
  readonly setup: Setup;
  readonly sites: readonly Site[];
  readonly traffic: Traffic;
  /** A shell script that repeats what was done. */
  readonly transcript: string[] = [];
  /** The history goes on after these. */
  readonly violations: Violation[] = [];
  readonly #echo: (line: string) => void;

  constructor(directory: string, setup: Setup, port: number, echo: (line: string) => void) {
    this.directory = directory;
    this.setup = setup;
    this.#echo = echo;
    const store = new Store();
    this.sites = SITES.map((name, i) => {
      const settings = settingsOf(setup, name, port + i * PORTS_PER_SITE);
      const from = { name, binary: serverBinary, settings, store };
      return new Site(directory, from, (line) => this.log(line));
    });
    this.traffic = new Traffic(this.sites, (violation) => this.report(violation));
  }

  log(line: string): void {
    this.transcript.push(line);
    this.#echo(line);
  }

  report(violation: Violation): void {
    if (this.violations.some(({ invariant }) => invariant === violation.invariant)) return;
    this.violations.push(violation);
    this.log(`# violated (${violation.invariant}): ${violation.message.split('\n')[0]}`);
  }

  /** Runs in the directory of all sites. */
  shell(command: string): void {
    this.log(command);
    execFileSync('sh', ['-c', command], { cwd: this.directory });
  }

  primaryOf({ store }: Site): Site | undefined {
    return this.sites.find((one) => one.role === 'primary' && one.store === store);
  }

  /** The sites in use that have the same data. */
  peersOf({ store }: Site): Site[] {
    return this.sites.filter((one) => one.role !== 'unused' && one.store === store);
  }

  /** Resolves with the state after a write that began after this call. */
  async nextWrite(site: Site): Promise<Write> {
    const sinceMs = Date.now();
    await until('advice', `${site.name} to acknowledge a write`, () => {
      const outcome = this.traffic.outcomes.get(site) ?? 'no attempt';
      return typeof outcome === 'number' && outcome > sinceMs ? undefined : `${outcome}`;
    });
    return site.store.latest;
  }

  /** The operator was told that the store goes back to a state that `isPromised` accepts. */
  async goesBack(site: Site, to: string, isPromised: (state: Write) => boolean) {
    await this.nextWrite(site);
    const fork: Fork | undefined = site.store.forks.shift();
    const state = fork?.to ?? site.store.latest.parent!;
    const message = `${site.name} continues from ${describe(state)}, instead of ${to}`;
    must(isPromised(state), 'no loss', message);
    return fork;
  }
}

function settingsOf(setup: Setup, site: SiteName, port: number): Settings {
  const path = setup.sites === 'one destination' ? '../backups' : `../backups-${site}`;
  return {
    name: setup.sites === 'equal names' ? 'shop' : site,
    members: site === 'east' ? setup.members : 1,
    local: { clientPort: port, peerPort: port + 1 },
    tls: { mode: setup.tls, caGeneration: 1, certificateGeneration: 1 },
    clients: setup.declaresClient
      ? { app: { credentialGeneration: 1, permissions: PERMISSIONS } }
      : {},
    backup: {
      continuous: setup.archives,
      destination: { kind: 'directory', path },
      compression: setup.compresses ? 'zstd' : 'none',
      encryption: setup.encrypts ? ENCRYPTION : undefined,
    },
  };
}

/** The last port of the range stays open, so that no other history takes the same one. */
export async function reservePorts(): Promise<Disposable & { readonly first: number }> {
  const count = SITES.length * PORTS_PER_SITE;
  for (;;) {
    const first = 3_000 + count * randomInt(20);
    const server = createServer().listen(first + count - 1, '127.0.0.1');
    const isFree = await once(server, 'listening').then(Boolean, () => false);
    if (isFree) return { first, [Symbol.dispose]: () => void server.close() };
  }
}

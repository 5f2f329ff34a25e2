/**
 * One version of Patroni, with a PostgreSQL primary in each place. They keep running between
 * faults.
 *
 * - write is lost if Patroni demotes PostgreSQL.
 * - lease is lost if the leader key is deleted.
 * - watch is lost unless Patroni notices a new configuration, and writes that it needs a restart.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Client } from '../../node/src/foundation/client/index.ts';
import { freePorts } from '../../node/src/foundation/platform/testing/ports.ts';
import { findProgram } from '../support/paths.ts';
import { Background } from '../support/process.ts';
import { PLACES, type Aspect, type Place } from './outcomes.ts';
import type { Subject } from './subject.ts';

/**
 * PostgreSQL does not run as root, and other users may not be able to read the cache. Killing this
 * process also ends PostgreSQL, and frees its shared memory.
 */
const AS_NOBODY = '--map-user=nobody --pid --ipc --mount-proc --fork --kill-child'.split(' ');

function postgresDirectory(): string {
  const debian = globSync('/usr/lib/postgresql/*/bin').sort().at(-1);
  return dirname(findProgram('initdb', debian ?? '/usr/bin'));
}

/** Returns the reason if Patroni cannot run here. */
export function noPatroni(): string | undefined {
  if (!existsSync(join(postgresDirectory(), 'initdb')))
    return 'no PostgreSQL: apt-get install postgresql';
  const { status, stderr } = spawnSync('unshare', [...AS_NOBODY, 'true']);
  return status === 0 ? undefined : `cannot create a user namespace: ${String(stderr)}`;
}

/** With failsafe_mode, a primary stays one as long as etcd seems unreachable. */
const dynamicConfig = (maxConnections: number) => ({
  ttl: 45,
  loop_wait: 1,
  retry_timeout: 5,
  failsafe_mode: true,
  postgresql: { use_slots: false, parameters: { max_connections: maxConnections } },
});

export class Patroni implements Subject {
  readonly name: string;
  readonly #directory: string;
  readonly #store: Client;
  readonly #processes: Background[] = [];
  readonly #before = new Map<Place, { logLength: number; lockRevision: number | undefined }>();
  #maxConnections = 30;

  constructor(name: string, directory: string, store: Client) {
    this.name = name;
    this.#directory = join(directory, name);
    this.#store = store;
    mkdirSync(this.#directory);
  }

  /**
   * @param installation a directory with a virtual environment
   * @param access further settings of the section etcd3
   */
  async start(
    installation: string,
    endpoints: Readonly<Record<Place, readonly string[]>>,
    access = {},
  ) {
    for (const place of PLACES) {
      const file = this.#file(place, 'yaml');
      writeFileSync(file, JSON.stringify(await this.#config(place, endpoints[place], access)));
      const args = [...AS_NOBODY, join(installation, 'venv/bin/patroni'), file];
      this.#processes.push(new Background('unshare', args, { logFile: this.#file(place, 'log') }));
    }
  }

  async isReady(): Promise<boolean> {
    for (const place of PLACES) {
      const lock = await this.#get(place, 'leader');
      const log = this.#log(place);
      if (lock === undefined || !log.endsWith('the leader with the lock\n')) return false;
      this.#before.set(place, { logLength: log.length, lockRevision: lock.createRevision });
    }
    return true;
  }

  async onHealed(): Promise<void> {
    const config = JSON.stringify(dynamicConfig(++this.#maxConnections));
    await Promise.all(PLACES.map((place) => this.#store.put(this.#key(place, 'config'), config)));
  }

  async hasRecovered(place: Place): Promise<boolean> {
    const member = await this.#get(place, 'members/primary');
    return String(member?.value).includes(`"new_value":"${this.#maxConnections}"`);
  }

  async reports(place: Place, aspect: Aspect): Promise<string[]> {
    const before = this.#before.get(place);
    if (aspect === 'write') {
      const log = this.#log(place).slice(before?.logLength);
      return (log.match(/demot(ed|ing) self.*/gi) ?? []).map((line) => `lost ${line}`);
    }
    if (aspect === 'watch') return [];
    const lock = await this.#get(place, 'leader');
    return lock?.createRevision === before?.lockRevision ? [] : ['lost the leader key'];
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((one) => one.stop('SIGKILL')));
  }

  async #config(place: Place, urls: readonly string[], access: object): Promise<object> {
    const [api, postgres] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
    const user = { username: 'postgres' };
    return {
      scope: `${this.name}-${place}`,
      name: 'primary',
      restapi: { listen: api, connect_address: api },
      // Without use_proxies, Patroni discovers the other members.
      etcd3: {
        hosts: urls.map((url) => new URL(url).host),
        use_proxies: urls.length === 1,
        ...access,
      },
      bootstrap: { dcs: dynamicConfig(this.#maxConnections), initdb: ['no-sync', 'no-locale'] },
      postgresql: {
        listen: postgres,
        connect_address: postgres,
        bin_dir: postgresDirectory(),
        data_dir: this.#file(place, 'data'),
        pgpass: this.#file(place, 'pgpass'),
        authentication: { superuser: user, replication: user },
        parameters: {
          fsync: 'off',
          shared_buffers: '1MB',
          dynamic_shared_memory_type: 'mmap',
          unix_socket_directories: this.#directory,
          log_min_messages: 'fatal',
        },
      },
    };
  }

  #file(place: Place, extension: string): string {
    return join(this.#directory, `${place}.${extension}`);
  }

  #log(place: Place): string {
    return readFileSync(this.#file(place, 'log'), 'utf8');
  }

  #key(place: Place, name: string): string {
    return `/service/${this.name}-${place}/${name}`;
  }

  #get(place: Place, name: string) {
    return this.#store.get(this.#key(place, name));
  }
}

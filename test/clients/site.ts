/** Three members in network namespaces, and all clients at once, through one fault at a time. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../node/src/foundation/client/index.ts';
import { eventually, sleep } from '../../node/src/foundation/platform/testing/waiting.ts';
import { FOLLOWER, LEADER, LOCAL } from '../bench/failures/faults.ts';
import { leaderOf, moveLeaderTo } from '../bench/lib/leader.ts';
import { BadNetwork } from '../chaos/network/bad-network.ts';
import { install } from '../conformance/client-libraries.ts';
import { EtcdctlCluster } from '../support/etcdctl-cluster.ts';
import type { Case } from './cases.ts';
import { Driver, HEALED, installDrivers, SIGNAL_KEY } from './drivers.ts';
import { ASPECTS, classify, PLACES, type Place, type Table } from './outcomes.ts';
import { Patroni } from './patroni.ts';
import type { Subject } from './subject.ts';

/** These only end a wait for something that is broken, so they allow for a busy machine. */
const READY_MS = 180_000;
/**
 * npm's etcd3 backs off for up to 30 seconds before it reopens a watch, after 5 for its circuit
 * breaker.
 */
const RECOVERY_MS = 60_000;
const POLL_MS = 300;

/** 4.0.7 is one of the versions that take an error response for a lost lock. */
const PATRONIS = { 'patroni-4.0': 'python-other', 'patroni-4.1': 'gateway' } as const;

export interface Round {
  readonly outcomes: Table;
  /** What went wrong in each cell. */
  readonly failures: Map<string, string[]>;
}

export class Site {
  readonly #directory: string;
  readonly #network: BadNetwork;
  readonly #cluster: EtcdctlCluster;
  readonly #store: Client;
  readonly #patronis: Patroni[] = [];

  private constructor(directory: string, network: BadNetwork, cluster: EtcdctlCluster) {
    this.#directory = directory;
    this.#network = network;
    this.#cluster = cluster;
    this.#store = new Client({ endpoints: cluster.endpoints, timeoutMs: RECOVERY_MS });
  }

  static async start(binary: string, directory: string): Promise<Site> {
    const network = await BadNetwork.start(3, 1);
    const hosts = [0, 1, 2].map((i) => ({
      address: network.address(i),
      command: network.enter(i),
    }));
    // etcd-client-py has no TLS.
    const options = { binary, directory, hosts, members: 3, tls: false, startTimeoutMs: READY_MS };
    const site = new Site(directory, network, await EtcdctlCluster.start(options));
    for (const [name, installation] of Object.entries(PATRONIS)) {
      const patroni = new Patroni(name, directory, site.#store);
      site.#patronis.push(patroni);
      await patroni.start(await install(installation), site.#endpoints(LOCAL));
    }
    return site;
  }

  /**
   * @param isAwaited false for a cell that need not recover, because it does not with etcd either
   */
  async run(one: Case, isAwaited: (cell: string) => boolean): Promise<Round> {
    const endpoints = this.#endpoints(one.victim);
    const drivers = Object.entries(await installDrivers()).map(
      ([name, command]) => new Driver(name, command, endpoints, this.#logFile(name)),
    );
    const subjects = [...this.#patronis, ...drivers];
    try {
      await this.#untilReady(subjects);
      await this.#inject(one);
      await Promise.all(subjects.map((subject) => subject.onHealed()));
      await this.#store.put(SIGNAL_KEY, HEALED);
      return await observe(one.name, subjects, isAwaited);
    } finally {
      await Promise.all(drivers.map((driver) => driver.stop()));
      for (const { name, output } of drivers)
        appendFileSync(this.#logFile(name), `== ${one.name}\n${output}`);
    }
  }

  async stop(): Promise<void> {
    this.#store.close();
    await Promise.all(this.#patronis.map((patroni) => patroni.stop()));
    await Promise.all(this.#cluster.members.map((member) => member.kill()));
    await this.#network.close();
  }

  async #untilReady(subjects: readonly Subject[]): Promise<void> {
    const leader = this.#cluster.members[LEADER]!;
    const isReady = async (): Promise<boolean> => {
      await sleep(POLL_MS);
      await this.#store.put(SIGNAL_KEY, 'ready');
      for (const subject of subjects)
        if (!(await subject.isReady())) throw new Error(`see ${this.#directory}/${subject.name}*`);
      if ((await leaderOf(this.#cluster)) === leader) return true;
      await moveLeaderTo(leader, this.#cluster);
      return false;
    };
    await moveLeaderTo(leader, this.#cluster).catch(() => {}); // repeated below
    await eventually('all clients to work before the fault', isReady, READY_MS);
  }

  async #inject({ fault, seconds }: Case): Promise<void> {
    const durationMs = seconds * 1000;
    const end = await fault({ cluster: this.#cluster, network: this.#network, durationMs });
    await sleep(durationMs);
    await end();
    await this.#cluster.untilHealthy(READY_MS);
  }

  #endpoints(first: number): Record<Place, string[]> {
    const urls = this.#cluster.endpoints;
    const only = (index: number) => urls.slice(index, index + 1);
    const all = [...urls.slice(first), ...urls.slice(0, first)];
    return { bystander: only(LOCAL), leader: only(LEADER), follower: only(FOLLOWER), all };
  }

  #logFile(name: string): string {
    return join(this.#directory, `${name}.log`);
  }
}

async function observe(
  fault: string,
  subjects: readonly Subject[],
  isAwaited: (cell: string) => boolean,
): Promise<Round> {
  const round: Round = { outcomes: new Map(), failures: new Map() };
  const deadlineMs = Date.now() + RECOVERY_MS;
  for (const subject of subjects)
    for (const [place, aspect] of PLACES.flatMap((one) =>
      ASPECTS.map((it) => [one, it] as const),
    )) {
      const cell = `${fault} ${subject.name} ${place} ${aspect}`;
      for (; ; await sleep(POLL_MS)) {
        const hasRecovered = await subject.hasRecovered(place, aspect);
        const reports = await subject.reports(place, aspect);
        round.outcomes.set(cell, classify(reports, hasRecovered));
        round.failures.set(
          cell,
          reports.filter((line) => !line.startsWith('ok')),
        );
        const isFinal = hasRecovered || classify(reports, true) === 'lost';
        if (isFinal || !isAwaited(cell) || Date.now() > deadlineMs) break;
      }
    }
  return round;
}

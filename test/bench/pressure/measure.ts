/** Runs one load against three members with mutual TLS and passwords. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { BadNetwork } from '../../chaos/network/bad-network.ts';
import { EtcdctlCluster } from '../../support/etcdctl-cluster.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { Background } from '../../support/process.ts';
import { loadBinary, LONG_TIMEOUT_MS } from '../lib/generator.ts';
import { moveLeaderTo } from '../lib/leader.ts';
import { target } from '../special/run-load.ts';
import { limitCpu } from './cgroups.ts';
import type { Load } from './loads.ts';

export interface Outcome {
  readonly seconds: number;
  /** The p99 of a client that puts and gets a small key meanwhile. */
  readonly bystanderMs: number;
  /** The counts that are not 0, by what failed. */
  readonly failures: Readonly<Record<string, number>>;
}

const USER = 'root:secret';
const MEMBERS = [0, 1, 2];
/** What the members log when they react to a fault. */
const REACTIONS = {
  elections: /became leader at term/g,
  'false alarms': /peer link (is broken|drops)|disk is stalled|cannot serve client|check the MTU/g,
};

export async function measure(binary: string, load: Load): Promise<Outcome> {
  await using cleanup = new AsyncDisposableStack();
  const network = cleanup.adopt(await BadNetwork.start(MEMBERS.length, 1), (one) => one.close());
  const cgroups = cleanup.use(new DisposableStack());
  for (const index of MEMBERS) useCubic(network, index);
  const cluster = await EtcdctlCluster.start({
    binary,
    directory: scratchDirectory(`pressure-${load.name}`),
    members: MEMBERS.length,
    hosts: MEMBERS.map((i) => ({ address: network.address(i), command: network.enter(i) })),
    // At the default cost, etcd takes minutes to log hundreds of clients in.
    flags: ['--bcrypt-cost', '4'],
    startTimeoutMs: 120_000,
  });
  for (const member of cluster.members) cleanup.defer(() => member.kill());
  // The first writers then use followers.
  await moveLeaderTo(cluster.member(2), cluster);
  await cluster.ctl('user', 'add', USER);
  await cluster.ctl('auth', 'enable');

  const clients = new Background(loadBinary, ['pressure', ...target(cluster), ...flagsOf(load)]);
  cleanup.defer(async () => void (await clients.stop('SIGKILL')));
  await clients.until((output) => output.includes('ready\n'), LONG_TIMEOUT_MS);
  const logs = () => cluster.members.map(({ logFile }) => readFileSync(logFile, 'utf8')).join();
  const before = logs();
  const delay = { delayMs: load.roundTripMs / 2 };
  await network.between(delay);
  for (const index of MEMBERS) {
    await network.link('clients', index, delay);
    await network.link(index, 'clients', delay);
    network.limitRate(index, load.megabits * 1000);
    if (load.millicores) cgroups.defer(limitCpu(cluster.member(index).pid, load.millicores));
  }
  clients.write('go\n');
  const RESULT = /^\{.*\}\n/m;
  const output = await clients.until((text) => RESULT.test(text), LONG_TIMEOUT_MS);
  // The format of load/main.go.
  const {
    seconds,
    p99Ms: bystanderMs,
    extra: failures = {},
  } = JSON.parse(RESULT.exec(output)![0]) as {
    seconds: number;
    p99Ms: number;
    extra?: Record<string, number>;
  };
  for (const [name, pattern] of Object.entries(REACTIONS)) {
    const count = [...logs().matchAll(pattern)].length - [...before.matchAll(pattern)].length;
    if (count > 0) failures[name] = count;
  }
  return { seconds, bystanderMs, failures };
}

/** Unlike BBR, it fills every queue until packets are dropped. */
function useCubic(network: BadNetwork, index: number): void {
  const subnet = network.address(index).replace(/\d+$/, '0/24');
  const [program = '', ...args] = network.enter(index);
  execFileSync(program, [
    ...args,
    ...`ip route replace ${subnet} dev eth0 congctl cubic`.split(' '),
  ]);
}

function flagsOf({ writers, writesEach, valueBytes, watchers, listers }: Load): string[] {
  const flags = {
    user: USER,
    writers,
    writes: writesEach,
    'value-bytes': valueBytes,
    watchers,
    listers,
  };
  return Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
}

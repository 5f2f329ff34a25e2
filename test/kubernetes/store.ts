/**
 * The store under Kubernetes: the cluster of `npm start`, or three supervised processes of
 * BINNACLE_BIN if that is set.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { leader } from '../conformance/etcdctl/cluster-state.ts';
import { EtcdctlCluster } from '../support/etcdctl-cluster.ts';
import { oracle, repositoryDirectory, serverBinary } from '../support/paths.ts';
import { eventually, sleep } from '../../node/src/platform/testing/waiting.ts';
import { run, type Outcome } from '../support/process.ts';

export interface Store {
  readonly endpoints: readonly string[];
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  /** Kills the leader with SIGKILL. Returns its endpoint and how long no other member led, in milliseconds. */
  killLeader(): Promise<{ endpoint: string; leaderlessMs: number }>;
  /** Resolves when all members serve a linearizable read. */
  untilHealthy(): Promise<void>;
  etcdctl(...args: string[]): Promise<string>;
  stop(): Promise<void>;
}

export function startStore(directory: string): Promise<Store> {
  return process.env['BINNACLE_BIN'] === undefined
    ? startWithUp(directory)
    : startProcesses(directory);
}

async function startProcesses(directory: string): Promise<Store> {
  const cluster = await EtcdctlCluster.start({ binary: serverBinary, members: 3, directory });
  const { caFile, clientCertFile, clientKeyFile } = cluster.certificates!;
  const pids = {
    caFile,
    certFile: clientCertFile,
    keyFile: clientKeyFile,
    endpoints: cluster.endpoints,
  };
  return {
    ...pids,
    etcdctl: (...args) => cluster.ctl(...args),
    untilHealthy: () => cluster.untilHealthy(60_000),
    stop: () => cluster.stop(),
    killLeader: async () => {
      const { endpoint } = await leader(cluster);
      const member = cluster.members.find((each) => each.clientUrl === endpoint)!;
      await member.kill();
      const leaderlessMs = await untilServed(pids, endpoint);
      await sleep(1_000);
      member.start();
      return { endpoint, leaderlessMs };
    },
  };
}

interface Status {
  readonly endpoints: readonly string[];
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly members: readonly { role: string; pid: number; clientUrl: string }[];
}

/** Runs the command of the package's script `start` in a directory of its own, so that its state is apart. */
async function startWithUp(directory: string): Promise<Store> {
  const up = async (script: string, ...args: string[]): Promise<string> => {
    const file = join(repositoryDirectory, 'package.json');
    const { scripts } = JSON.parse(readFileSync(file, 'utf8')) as {
      scripts: Record<string, string>;
    };
    const [command, ...words] = scripts[script]!.split(' ');
    const outcome = await run(join(repositoryDirectory, command!), [...words, ...args], {
      cwd: directory,
      timeoutMs: 120_000,
    });
    if (outcome.code === 0) return outcome.stdout;
    throw new Error(`npm run ${script}: ${outcome.stderr}${outcome.stdout}`);
  };
  const status = async (): Promise<Status> => JSON.parse(await up('status', '--json')) as Status;
  await up('start', '--detach');
  const access = await status();
  const etcdctl = async (...args: string[]): Promise<string> => {
    const outcome = await etcdctlOf(access, access.endpoints, args);
    if (outcome.code !== 0) throw new Error(`etcdctl ${args.join(' ')}: ${outcome.stderr}`);
    return outcome.stdout.trimEnd();
  };
  return {
    endpoints: access.endpoints,
    caFile: access.caFile,
    certFile: access.certFile,
    keyFile: access.keyFile,
    etcdctl,
    untilHealthy: async () => {
      await eventually(
        'a healthy store',
        async () => (await etcdctl('endpoint', 'health'), true),
        60_000,
      );
    },
    stop: async () => void (await up('stop')),
    killLeader: async () => {
      const { members } = await status();
      const { pid, clientUrl } = members.find((member) => member.role === 'leader')!;
      process.kill(pid, 'SIGKILL');
      return { endpoint: clientUrl, leaderlessMs: await untilServed(access, clientUrl) };
    },
  };
}

type ClientConnection = Pick<Status, 'endpoints' | 'caFile' | 'certFile' | 'keyFile'>;

function etcdctlOf(
  access: ClientConnection,
  endpoints: readonly string[],
  args: readonly string[],
): Promise<Outcome> {
  const { caFile, certFile, keyFile } = access;
  const tls = ['--cacert', caFile, '--cert', certFile, '--key', keyFile];
  return run(oracle('etcdctl'), ['--endpoints', endpoints.join(), ...tls, ...args]);
}

/** Measures the time until the surviving members accept a write. */
async function untilServed(access: ClientConnection, dead: string): Promise<number> {
  const began = Date.now();
  const others = access.endpoints.filter((endpoint) => endpoint !== dead);
  const probe = ['put', '/probe/leader', String(began), '--command-timeout=1s'];
  await eventually('a new leader', async () => {
    const outcome = await etcdctlOf(access, others, probe);
    return outcome.code === 0 ? true : undefined;
  });
  return Date.now() - began;
}

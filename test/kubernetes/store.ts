// The store under Kubernetes: a local cluster, on an address that containers can reach.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { succeed } from '../e2e/commands.ts';
import { oracle, serverBinary } from '../support/paths.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { run, type Outcome } from '../support/process.ts';

export interface Store {
  readonly endpoints: readonly string[];
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  /**
   * Kills the leader with SIGKILL. Returns its endpoint and how long no other member led, in
   * milliseconds.
   */
  killLeader(): Promise<{ endpoint: string; leaderlessMs: number }>;
  /** Resolves when all members serve a linearizable read. */
  untilHealthy(): Promise<void>;
  etcdctl(...args: string[]): Promise<string>;
  stop(): Promise<void>;
}

interface Status {
  readonly endpoints: readonly string[];
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly members: readonly { role: string; pid: number; clientUrl: string }[];
}

export async function startStore(directory: string): Promise<Store> {
  const host = /inet ([\d.]+)/.exec(await succeed('ip', ['address', 'show', 'docker0']))?.[1];
  writeFileSync(join(directory, 'cluster.yaml'), JSON.stringify({ local: { host } }));
  const up = (...args: string[]) => succeed(serverBinary, ['up', ...args], { cwd: directory });
  const status = async (): Promise<Status> => JSON.parse(await up('--status', '--json')) as Status;
  await up('--detach');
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
    stop: async () => void (await up('--stop')),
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

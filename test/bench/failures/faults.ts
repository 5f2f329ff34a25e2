/** The faults of the failure table, on three members that each have a network namespace. */
import { spawnSync } from 'node:child_process';
import { noBadNetwork, type BadNetwork, type Side } from '../../chaos/network/bad-network.ts';
import { run } from '../../support/process.ts';
import { delaySyncs } from '../lib/delay-syncs.ts';
import type { Cluster } from '../lib/workload.ts';

/** Indexes of the members. An API server with a single endpoint uses LOCAL, a follower. */
export const LOCAL = 0;
export const LEADER = 1;
export const FOLLOWER = 2;

interface Site {
  readonly cluster: Cluster;
  readonly network: BadNetwork;
  readonly durationMs: number;
}

/** Starts a fault, and returns a function that ends it. */
export type Fault = (site: Site) => Promise<() => Promise<void>>;

/** Returns the reason if faults cannot be injected here. */
export function noFaultInjection(): string | undefined {
  const missing = ['strace', 'iptables'].find((name) => spawnSync(name, ['-V']).status !== 0);
  return missing === undefined ? noBadNetwork() : `no ${missing}: apt-get install ${missing}`;
}

export const NO_FAULT: Fault = async () => async () => {};

export function signal(index: number, name: NodeJS.Signals): Fault {
  return async ({ cluster, durationMs }) => {
    const member = cluster.members[index]!;
    const exited = member.stop(name, durationMs);
    return async () => {
      await exited;
      member.start();
    };
  };
}

export function freeze(index: number): Fault {
  return async ({ cluster }) => {
    const { pid } = cluster.members[index]!;
    process.kill(pid, 'SIGSTOP');
    return async () => void process.kill(pid, 'SIGCONT');
  };
}

export function together(...faults: Fault[]): Fault {
  return async (site) => {
    const ends = await Promise.all(faults.map((fault) => fault(site)));
    return async () => void (await Promise.all(ends.map((end) => end())));
  };
}

/** Drops all packets between a member and the others, in both directions. */
export function cut(index: number, ...others: Side[]): Fault {
  return async ({ network }) => {
    const setLoss = async (loss: number): Promise<void> => {
      for (const other of others) {
        await network.link(index, other, { loss });
        await network.link(other, index, { loss });
      }
    };
    await setLoss(1);
    return () => setLoss(0);
  };
}

/** A firewall rule in the member's namespace. Connections in the other direction still work. */
export function blockPeerPort(index: number, chain: 'INPUT' | 'OUTPUT' = 'INPUT'): Fault {
  return async ({ cluster, network }) => {
    const ports = cluster.members.map(({ peerUrl }) => new URL(peerUrl).port).join(',');
    const rule = [chain, '-p', 'tcp', '-m', 'multiport', '--dports', ports, '-j', 'DROP'];
    const iptables = async (action: string): Promise<void> => {
      const [program = '', ...args] = [
        ...network.enter(index),
        'iptables',
        '--wait',
        action,
        ...rule,
      ];
      const { code, stderr } = await run(program, args);
      if (code !== 0) throw new Error(`iptables failed: ${stderr}`);
    };
    await iptables('--append');
    return () => iptables('--delete');
  };
}

export function hangDisk(index: number): Fault {
  return async ({ cluster, durationMs }) => delaySyncs(cluster.members[index]!, durationMs);
}

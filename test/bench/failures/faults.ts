/** The faults of the failure table, on three members that each have a network namespace. */
import type { BadNetwork, Side } from '../../chaos/network/bad-network.ts';
import { run } from '../../conformance/lib/process.ts';
import { delaySyncs } from '../lib/delay-syncs.ts';
import type { Cluster } from '../lib/workload.ts';

/** Indexes of the members. An API server with a single endpoint uses LOCAL, a follower. */
export const [LOCAL, LEADER, FOLLOWER] = [0, 1, 2];

interface Site {
  readonly cluster: Cluster;
  readonly network: BadNetwork;
  readonly durationMs: number;
}

/** Starts a fault, and returns a function that ends it. */
export type Fault = (site: Site) => Promise<() => Promise<void>>;

export const NO_FAULT: Fault = async () => async () => {};

export function signal(index: number, name: NodeJS.Signals): Fault {
  return async ({ cluster, durationMs }) => {
    const member = cluster.members[index]!;
    const exited = member.process?.stop(name, durationMs);
    return async () => {
      await exited;
      cluster.startMember(member, 'existing');
    };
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

/** A firewall rule in the member's namespace. The connections that it opens still work. */
export function blockPeerPort(index: number): Fault {
  return async ({ cluster, network }) => {
    const { port } = new URL(cluster.members[index]!.peerUrl);
    const rule = ['INPUT', '-p', 'tcp', '--dport', port, '-j', 'DROP'];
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

// Operator actions at the worst possible times: adding, removing and replacing members, moving
// leadership, defragmenting and restoring from a snapshot.
import { armCrash } from './machine-faults.ts';
import type { FaultMaker } from './nemesis.ts';
import { canSpare } from './rot.ts';

type MemberFault =
  | 'addMember'
  | 'addLearner'
  | 'removeMember'
  | 'replaceMember'
  | 'moveLeader'
  | 'defragment'
  | 'restore';

/**
 * As in etcd, if a leader removes itself from two voters and the other misses the commit, that one
 * waits for it forever.
 */
const FEWEST_VOTERS = 2;

const add =
  (isLearner: boolean): FaultMaker =>
  (_fault, nemesis) => {
    const { cluster, operator } = nemesis.parts;
    const spare = cluster.hosts.find(
      ({ entry, process }) => entry === undefined && process === undefined,
    );
    if (spare === undefined || operator.isBusy) return undefined;
    operator.add(spare, isLearner);
    return `${spare.name}${isLearner ? ' as a learner' : ''}`;
  };

const removeMember: FaultMaker = (fault, nemesis) => {
  const { operator } = nemesis.parts;
  const host = nemesis.target(fault);
  if (host?.entry === undefined || operator.isBusy) return undefined;
  if (!host.staysLearner && nemesis.voterHosts().length <= FEWEST_VOTERS) return undefined;
  if (nemesis.memberHosts().some(({ isDamaged }) => isDamaged) && !canSpare(nemesis, host))
    return undefined;
  operator.remove(host);
  return host.name;
};

/** Replaces a member and its disk with a new member at the same address. */
const replaceMember: FaultMaker = (fault, nemesis) => {
  const { operator } = nemesis.parts;
  const host = nemesis.target(fault);
  if (host?.entry === undefined || !nemesis.mayDamage(host)) return undefined;
  host.kill('power');
  host.disk.wipe();
  nemesis.damaged = host;
  operator.replace(host);
  nemesis.watchDamaged();
  return host.name;
};

const moveLeader: FaultMaker = (_fault, nemesis) => {
  const { operator } = nemesis.parts;
  const leader = nemesis.parts.cluster.leader();
  const others = nemesis.memberHosts().filter((host) => host !== leader);
  if (leader === undefined || others.length === 0) return undefined;
  const target = nemesis.parts.random.pick(others);
  const id = target.process?.member?.localId;
  if (id === undefined) return undefined;
  operator.moveLeader(leader, id);
  return `${leader.name} → ${target.name}`;
};

const defragment: FaultMaker = (fault, nemesis) => {
  const host = nemesis.target(fault);
  if (host?.process?.isServing !== true) return undefined;
  nemesis.parts.operator.defragment(host);
  if (fault.count === undefined) return host.name;
  return `${host.name}, which crashes ${armCrash(host, { ...fault, where: 'db' }, nemesis)}`;
};

const restore: FaultMaker = ({ count = 0 }, nemesis) => {
  const { operator } = nemesis.parts;
  if (operator.isBusy || nemesis.disturbances > 0 || !nemesis.allServe()) return undefined;
  operator.restore(nemesis.memberHosts(), count);
  return `revisions move on by ${count}`;
};

export const memberFaults: Readonly<Record<MemberFault, FaultMaker>> = {
  addMember: add(false),
  addLearner: add(true),
  removeMember,
  replaceMember,
  moveLeader,
  defragment,
  restore,
};

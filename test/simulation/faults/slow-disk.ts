// Disks that are slow or hang for a long time, and what the cluster must have done about it by
// then. The checks assume that no other fault is active.
import type { Host } from '../cluster/host.ts';
import type { FaultMaker, Nemesis } from './nemesis.ts';

const CHECK = 'slowDisk';
const RECOVERY_MS = 10_000;
const LEADER_SYNC_MS = 400;
const ALL_SYNC_MS = 200;

const memberOf = (host: Host) => host.process?.member;

const transfers = (nemesis: Nemesis): number =>
  nemesis.memberHosts().reduce((sum, host) => sum + (memberOf(host)?.slowLeader.transfers ?? 0), 0);

export const slowDisk: FaultMaker = ({ how }, nemesis) => {
  const { cluster, scheduler, violated } = nemesis.parts;
  const leader = cluster.leader();
  // A member steps down at most once a minute, so each run has one such fault.
  const isRepeat = (nemesis.counts['slowDisk'] ?? 0) > 0;
  if (leader === undefined || isRepeat || !nemesis.allServe()) return undefined;
  const hosts = how === 'all' ? nemesis.memberHosts() : [leader];
  if (how === 'hung') leader.disk.stall(scheduler.nowMs + RECOVERY_MS + 1);
  else for (const { disk } of hosts) disk.delaySyncs(how === 'all' ? ALL_SYNC_MS : LEADER_SYNC_MS);
  nemesis.during(RECOVERY_MS, () => {
    const expect = (holds: boolean | undefined, text: string): void => {
      if (holds !== true) violated(CHECK, `${text} after ${RECOVERY_MS} ms`);
    };
    if (how === 'all') {
      expect(transfers(nemesis) === 0, 'leadership has moved between equally slow disks');
    } else {
      const others = nemesis.memberHosts().filter((host) => host !== leader);
      // A client's MoveLeader may have reversed the transfer.
      const hasHandedOver = (memberOf(leader)?.slowLeader.transfers ?? 0) > 0;
      expect(
        hasHandedOver || others.some((host) => memberOf(host)?.isLeader),
        `${leader.name} has not been replaced as the leader`,
      );
      const disk = memberOf(leader)?.disk;
      expect(how === 'hung' ? disk?.isStalled : disk?.isSlow, `${leader.name} reports no problem`);
    }
    for (const { disk } of hosts) disk.delaySyncs(0);
  });
  return `${how ?? 'slow'}: ${hosts.map(({ name }) => name).join(', ')}`;
};

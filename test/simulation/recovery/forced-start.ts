// A start with --force-new-cluster, after all but one or two of five members were lost.
import { present } from '../../../node/src/foundation/base/index.ts';
import type { Host } from '../cluster/host.ts';
import { memberOn } from '../testing/story.ts';
import type { Recovery } from './interrupt.ts';
import { followersOf, growTo } from './members.ts';

const MEMBERS = 5;
/** Long enough for a start, and for the election of a member that is alone. */
const START_MS = 3_000;

/**
 * @param members the number of members that bootstrap the cluster
 * @param again whether the flag is still set after the interruption. If it is not, as after
 * `binnacle recover`, the member may also be wholly old, and the lost members then return.
 */
export function forcedStart(
  members: number,
  again: 'with the flag' | 'without the flag',
): Recovery {
  return {
    members,
    hosts: MEMBERS,
    flags: { 'strict-reconfig-check': 'false', 'backend-batch-interval': '20ms' },
    replacesCluster: true,
    async prepare(trial) {
      await growTo(trial, MEMBERS);
      await trial.startAll();
      const [follower, otherSurvivor] = followersOf(trial);
      const host = present(follower, 'there is a follower');
      const entry = present(host.entry, 'a member has flags');
      const oldEntries = new Map(trial.memberHosts.map((one) => [one, one.entry]));
      await trial.forMs(100);
      for (const one of trial.memberHosts) {
        if (one !== otherSurvivor) one.kill('power');
        one.entry = undefined;
      }
      host.entry = { ...entry, forceNewCluster: true };
      const sizeOf = (one: Host): number => memberOn(one).membership.list().length;
      const returnIfOld = (): void => {
        if (host.process?.isServing === true) return;
        if (sizeOf(host) !== MEMBERS)
          return trial.violated(`${host.name} is left with ${sizeOf(host)} members`);
        for (const [one, oldEntry] of oldEntries) {
          one.entry = oldEntry;
          one.start();
        }
      };
      return {
        host,
        begin: () => host.start(),
        isOver: () => trial.isSettled,
        onInterrupted() {
          if (again === 'without the flag') host.entry = entry;
        },
        onReconnected() {
          if (again === 'without the flag') trial.scheduler.after(START_MS, returnIfOld);
        },
        check() {
          if (sizeOf(host) !== trial.memberHosts.length)
            throw new Error(`${host.name} ends with ${sizeOf(host)} members`);
        },
      };
    },
  };
}

// Every recovery that is interrupted after each of its disk operations.
import { defragment, installSnapshot, rebuild } from './databases.ts';
import { forcedStart } from './forced-start.ts';
import { restoreInPlace } from './in-place-restore.ts';
import type { Recovery } from './interrupt.ts';
import { join, rejoin } from './joins.ts';

const GROWN = { members: 1, needsSnapshot: false };
const BOOTSTRAPPED = { members: 3, needsSnapshot: false };
const COMPACTED = { members: 3, needsSnapshot: true };

/** The default CI run interrupts these. */
export const RECOVERIES: Readonly<Record<string, Recovery>> = {
  'a third member joins a cluster that grew from one': join(GROWN, 2),
  'the first member rejoins a cluster that grew from it': rejoin(GROWN, 'first'),
  'an emptied member rejoins': rejoin(BOOTSTRAPPED, 'last'),
  'a follower installs a snapshot': installSnapshot(3),
  'a running member rebuilds its database': rebuild('damaged while running'),
  'a follower defragments': defragment(3, 'follower'),
  'three members are restored in place': restoreInPlace({ members: 3, isMountPoint: false }),
  'a mount point is restored in place': restoreInPlace({ members: 1, isMountPoint: true }),
  'a restore is canceled': restoreInPlace({ members: 1, isMountPoint: false, isCanceled: true }),
  'a member forces a new cluster': forcedStart(5, 'with the flag'),
  'a forced start is not repeated': forcedStart(5, 'without the flag'),
};

/** `.ci/run --all` adds these. */
export const FURTHER_RECOVERIES: Readonly<Record<string, Recovery>> = {
  'a second member joins': join(GROWN, 1),
  'a fourth member joins from a snapshot': join(COMPACTED, 3),
  'the last member rejoins a cluster that grew from one': rejoin(GROWN, 'last'),
  'an emptied member rejoins from a snapshot': rejoin(COMPACTED, 'last'),
  'a follower of a grown cluster installs a snapshot': installSnapshot(1),
  'a member finds damage at its start': rebuild('damaged while stopped'),
  'the operator requests a rebuild': rebuild('requested by the operator'),
  'the leader defragments': defragment(3, 'leader'),
  'the only member defragments': defragment(1, 'leader'),
  'a member of a grown cluster forces a new one': forcedStart(1, 'with the flag'),
};

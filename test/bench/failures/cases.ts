/** The rows of the failure table. */
import {
  FOLLOWER,
  LEADER,
  LOCAL,
  NO_FAULT,
  blockPeerPort,
  cut,
  hangDisk,
  signal,
  type Fault,
} from './faults.ts';

export interface FailureCase {
  /** The name of the workload. */
  readonly name: string;
  readonly title: string;
  /** The API server has all three endpoints, or only its local member's, as with kubeadm. */
  readonly endpoints: 'all' | 'local';
  readonly fault: Fault;
}

const casesWith =
  (endpoints: FailureCase['endpoints']) =>
  (name: string, title: string, fault: Fault): FailureCase => ({
    name: `failure-${endpoints}-${name}`,
    title,
    endpoints,
    fault,
  });
const all = casesWith('all');
const local = casesWith('local');

const POWER_LOSS = cut(LEADER, LOCAL, FOLLOWER, 'clients');

export const FAILURE_CASES: readonly FailureCase[] = [
  all('none', 'No fault', NO_FAULT),
  all('leader-stopped', 'Leader stopped', signal(LEADER, 'SIGTERM')),
  all('follower-stopped', 'Follower stopped', signal(FOLLOWER, 'SIGTERM')),
  all('leader-killed', 'Leader killed', signal(LEADER, 'SIGKILL')),
  all('link', 'Link between the leader and a follower cut', cut(LEADER, LOCAL)),
  all('follower-port', 'Follower cannot accept peer connections', blockPeerPort(FOLLOWER)),
  all('follower-disk', 'Follower’s disk hangs', hangDisk(FOLLOWER)),
  all('leader-disk', 'Leader’s disk hangs', hangDisk(LEADER)),
  all('follower-isolated', 'Follower cut off from its peers', cut(FOLLOWER, LOCAL, LEADER)),
  all('leader-isolated', 'Leader cut off from its peers', cut(LEADER, LOCAL, FOLLOWER)),
  all('leader-off', 'Leader’s host loses power', POWER_LOSS),
  local('leader-killed', 'Leader killed', signal(LEADER, 'SIGKILL')),
  local('leader-off', 'Leader’s host loses power', POWER_LOSS),
  local('link', 'Link to the leader cut', cut(LEADER, LOCAL)),
  local('leader-disk', 'Leader’s disk hangs', hangDisk(LEADER)),
];

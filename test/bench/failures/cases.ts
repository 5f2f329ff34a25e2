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
  /** The most requests that may fail, and that may be slow. */
  readonly target: readonly [failed: number, slow: number] | undefined;
}

const casesWith =
  (endpoints: FailureCase['endpoints']) =>
  (name: string, title: string, fault: Fault, target?: FailureCase['target']): FailureCase => ({
    name: `failure-${endpoints}-${name}`,
    title,
    endpoints,
    fault,
    target,
  });
const [all, local] = [casesWith('all'), casesWith('local')];

const POWER_LOSS = cut(LEADER, LOCAL, FOLLOWER, 'clients');

export const FAILURE_CASES: readonly FailureCase[] = [
  all('none', 'No fault', NO_FAULT),
  all('leader-stopped', 'Leader stopped', signal(LEADER, 'SIGTERM'), [0, 0]),
  all('leader-killed', 'Leader killed', signal(LEADER, 'SIGKILL'), [0, 0]),
  all('link', 'Link between the leader and a follower cut', cut(LEADER, LOCAL), [0, 20]),
  all('follower-port', 'Follower cannot accept peer connections', blockPeerPort(FOLLOWER), [0, 20]),
  all('follower-disk', 'Follower’s disk hangs', hangDisk(FOLLOWER), [0, 20]),
  all('leader-disk', 'Leader’s disk hangs', hangDisk(LEADER), [0, 20]),
  all(
    'follower-isolated',
    'Follower cut off from its peers',
    cut(FOLLOWER, LOCAL, LEADER),
    [5, 40],
  ),
  all('leader-isolated', 'Leader cut off from its peers', cut(LEADER, LOCAL, FOLLOWER), [10, 60]),
  all('leader-off', 'Leader’s host loses power', POWER_LOSS),
  local('leader-killed', 'Leader killed', signal(LEADER, 'SIGKILL'), [0, 0]),
  local('leader-off', 'Leader’s host loses power', POWER_LOSS, [0, 45]),
  local('link', 'Link to the leader cut', cut(LEADER, LOCAL), [0, 20]),
  local('leader-disk', 'Leader’s disk hangs', hangDisk(LEADER), [0, 20]),
];

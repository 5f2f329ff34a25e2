// Every state in which a member rejects requests or does not serve. member-states.ts detects them,
// and docs/reference/doctor.md lists them for operators.
import type { ReportedCode } from '../../foundation/wire/member-states.ts';

/**
 * `critical`: requests are failing or data is at risk. `warning`: one more fault, or time, will
 * make it critical. `note`: informational.
 */
export type Severity = 'critical' | 'warning' | 'note';

interface State {
  readonly severity: Severity;
  /** Follows the member's name. */
  readonly what: string;
  readonly advice: string;
}

const critical = (what: string, advice: string): State => ({ severity: 'critical', what, advice });
const warning = (what: string, advice: string): State => ({ severity: 'warning', what, advice });
const note = (what: string, advice: string): State => ({ severity: 'note', what, advice });

const DIVERGED = 'see docs/tasks/disaster-recovery.md#recover-a-diverged-member';
const WITHOUT_QUORUM =
  'Without a quorum, run `binnacle recover`, which continues from the newest remaining disk and gives up the writes that only the lost disks had';
const START_OR_REMOVE = `start those members. If one is permanently lost and the others have a quorum, remove it. ${WITHOUT_QUORUM}`;
export const FREE_MEMORY =
  'delete unneeded keys, then one more key (a compaction keeps the latest deletions), and check again for the new revision. Then run `binnacle ctl compaction REVISION --physical`, or give the members more memory';

/** States that members report themselves. */
const REPORTED: Readonly<Record<ReportedCode, State>> = {
  loading: warning(
    'is not serving yet: it is loading its data, or looking for its cluster',
    'wait; its log shows the progress',
  ),
  'data-lost': critical(
    'is not serving: its data directory is empty, but its node belonged to a cluster',
    'if its disk is not mounted, mount it and restart it. If the data is lost, run `binnacle recover-node` on its node',
  ),
  rebuilding: critical(
    'is not serving: its database is being verified or rebuilt from a peer',
    'wait, and start any member that is down; its log shows the progress. See docs/alerts/data-corrupt.md',
  ),
  'stale-disk-check': warning(
    'is not serving yet: its stale-disk check needs a response from every peer',
    START_OR_REMOVE,
  ),
  'stale-disk': critical(
    'is not serving: its disk is empty or an older copy, so it needs a response from every peer',
    START_OR_REMOVE,
  ),
  'missing-entries': critical(
    'does not campaign or vote for shorter logs, because its log lacks entries that may be committed',
    `start the members that are down, which have those entries; otherwise ${DIVERGED}. ${WITHOUT_QUORUM}`,
  ),
  'history-conflict': critical(
    'ignores a peer whose history contradicts its own committed data',
    `do not delete or replace any data directory; start the members that are down, and ${DIVERGED}`,
  ),
  'waiting-for-quorum': critical(
    'is not serving yet: it is waiting for a leader, which requires a quorum',
    'start the other members, and check that the peer port is open between them',
  ),
  'catching-up': warning(
    'is not serving yet: it is catching up with the leader',
    'wait; if it makes no progress, check its log, disk and network',
  ),
  'installing-snapshot': warning(
    "is installing the leader's snapshot, and its clients wait meanwhile",
    'wait; if this repeats, check its disk and network',
  ),
  'snapshot-not-stored': critical(
    "cannot catch up, because it cannot store the leader's snapshot",
    'free up space, enlarge its volume, or fix that error. It then catches up automatically; see docs/alerts/snapshot-not-stored.md',
  ),
  'not-advancing': critical(
    'does not advance, so it sends its clients to other members and does not count toward the quorum',
    'wait if it is receiving a snapshot. Otherwise check its links for an MTU mismatch; see docs/alerts/member-not-advancing.md',
  ),
  'not-admitted': warning(
    'is not serving yet: it waits for a restore, for the cluster state ConfigMap, or to read the destination of standby.from',
    'check `kubectl get events`, and that the pod can reach the Kubernetes API server',
  ),
  'writes-suspended': warning(
    'holds all writes while an in-place restore takes its safety backup',
    'wait for the restore; writes resume automatically if it is interrupted',
  ),
  standby: note(
    'is a member of a standby, so it serves no clients',
    'to make it serve, set standby.promote; see docs/tasks/standby.md',
  ),
  'standby-stalled': warning(
    'is a member of a standby that is not current',
    "check the source's archiver, and that the member can read the destination; see docs/tasks/standby.md",
  ),
  'stepped-down': warning(
    'has stepped down, so it serves no clients',
    'use its successor, and follow that with standby.from. If the successor is not promoted, see docs/tasks/standby.md',
  ),
  diverged: critical(
    "has stopped because its data contradicts the cluster's history, and may hold the only copy of some writes",
    `copy its data directory before you replace it; ${DIVERGED}`,
  ),
  'start-failed': critical('failed to start', 'fix that cause, and start the member again'),
};

export const STATES = {
  ...REPORTED,
  'cluster-replaced': critical(
    'lacks data that was backed up under its name, and probably started empty',
    'restore that data with `binnacle restore --in-place` and --name or --timeline. If the new cluster is intended, run `binnacle backup accept`. If both clusters exist, give each its own name',
  ),
  'no-leader': critical(
    'has no leader although the cluster has one, so it serves only serializable reads',
    'check the network and the peer certificates between it and the other members',
  ),
  'memory-full': critical(
    'is low on memory, and rejects writes that add keys or leases',
    `${FREE_MEMORY}; see docs/alerts/memory-exhausted.md`,
  ),
  'memory-rejections': note(
    'has rejected requests for lack of memory since it started',
    'read fewer keys at a time, or give the members more memory',
  ),
  'nospace-quota': critical(
    'has raised NOSPACE: the cluster rejects all writes except deletes',
    'delete unneeded keys, and check again for the new revision. Then run `binnacle ctl compaction REVISION`, `binnacle ctl defrag --cluster` and `binnacle ctl alarm disarm`; or raise the quota',
  ),
  'nospace-memory': critical(
    'has raised NOSPACE because it is out of memory: the cluster rejects all writes except deletes',
    `${FREE_MEMORY}; then run \`binnacle ctl alarm disarm\``,
  ),
  'nospace-resolved': critical(
    'has raised NOSPACE: the cluster rejects all writes except deletes, although neither its database nor its memory is full now',
    'run `binnacle ctl alarm disarm`',
  ),
  corrupt: critical(
    'has raised CORRUPT: its data differs from that of the other members',
    'find the member that disagrees with the majority (`binnacle ctl endpoint hashkv --cluster`), copy its data directory, remove it, and add it again with an empty disk. Then run `binnacle ctl alarm disarm`',
  ),
  damaged: critical(
    'has a damaged database, so it rejects reads of the damaged pages and provides no snapshot or backup',
    'with --data-check it is rebuilt as soon as an intact member is reachable, so start any member that is down. If the others run etcd and have a quorum, copy its data directory and replace it; see docs/tasks/disaster-recovery.md#repair-a-damaged-database',
  ),
  'damaged-alone': critical(
    'has a damaged database, so it rejects reads of the damaged pages, and no other member can rebuild it',
    'save the readable keys with `binnacle util salvage`. Then restore them, or the newest backup or archive point with `binnacle restore --in-place --no-safety-backup`; see docs/tasks/disaster-recovery.md#repair-a-damaged-database',
  ),
  'no-majority': critical(
    'has data that no majority confirms, so it provides no snapshot or backup, and serves no clients if the others agree',
    'nothing is overwritten until you compare the members and choose; see docs/alerts/data-no-majority.md',
  ),
  'apply-backlog': critical(
    'rejects writes with "too many requests" until it has applied its backlog',
    'check its disk and CPU, which are not keeping up',
  ),
  'disk-stalled': warning(
    'has a stalled disk: a sync has not finished, so it is not ready and does not count toward the quorum',
    'check the disk and what else writes to it. If the others have a quorum, keep the disk and replace the member; see docs/tasks/troubleshooting.md',
  ),
  'audit-blocking': critical(
    'rejects audited requests in blocking mode',
    'free up or repair the disk of --audit-log-path (archive rotated audit logs, and limit them with --audit-log-maxbackup). The member resumes automatically, and the stored data is not affected',
  ),
  'limit-rejections': note(
    'has rejected requests that exceeded a rate limit or quota since it started',
    'run `binnacle limits list`',
  ),
  learner: note(
    'is a learner: it does not vote and serves only serializable reads',
    'wait for it to catch up, or run `binnacle ctl member promote ID`',
  ),
} as const satisfies Readonly<Record<string, State>>;

/** A member in these states waits until an operator acts, so `status` shows their advice too. */
export const LOST_STATES: readonly string[] = ['stale-disk', 'missing-entries'];

export type StateCode = keyof typeof STATES;

export const UNKNOWN = warning(
  'reports a state that this version does not know',
  'run the `binnacle doctor` of its version',
);

// Derives a member's status from its metrics. With authentication enabled, the Status request would
// need credentials.
import { parseId } from '../base/index.ts';
import { samplesIn } from '../client/metrics-text.ts';
import { ResponseHeader, StatusResponse } from '../wire/gen/rpc.ts';

/** Metrics report only whether there is a leader, not its ID. */
const SOME_LEADER = 2n ** 64n - 1n;

/** Returns undefined if the text is not a member's metrics. */
export function statusFromMetrics(metrics: string): StatusResponse | undefined {
  const value = (name: string): number => samplesIn(metrics, name)[0]?.value ?? 0;
  const memberId = parseId(samplesIn(metrics, 'etcd_server_id')[0]?.labels['server_id'] ?? '');
  if (memberId === undefined) return undefined;
  const otherLeader = value('etcd_server_has_leader') === 1 ? SOME_LEADER : 0n;
  const alarms = samplesIn(metrics, 'etcd_debugging_server_alarms').filter((one) => one.value > 0);
  return StatusResponse.create({
    header: ResponseHeader.create({
      memberId,
      revision: value('etcd_debugging_mvcc_current_revision'),
    }),
    leader: value('etcd_server_is_leader') === 1 ? memberId : otherLeader,
    isLearner: value('etcd_server_is_learner') === 1,
    raftIndex: value('etcd_server_proposals_committed_total'),
    dbSize: value('etcd_mvcc_db_total_size_in_bytes'),
    errors: alarms.map(
      ({ labels }) =>
        `memberID:${parseId(labels['server_id'] ?? '')} alarm:${labels['alarm_type']}`,
    ),
  });
}

// A member's status for a display that refreshes every second, over a connection that the caller
// keeps open.
import { parseId } from '../../foundation/base/index.ts';
import type { Client, TlsOptions } from '../../foundation/client/index.ts';
import { readMetrics } from '../../foundation/client/member-pages.ts';
import { auditFailureIn, samplesIn } from '../../foundation/client/metrics-text.ts';
import { ResponseHeader, StatusResponse } from '../../foundation/wire/gen/rpc.ts';

/** Metrics report only whether there is a leader, not its ID. */
const SOME_LEADER = 2n ** 64n - 1n;

/** Both results are undefined if the member does not respond. */
export async function pollMember(
  name: string,
  client: Client,
  tls: TlsOptions | undefined,
  withMetrics: boolean,
  timeoutMs: number,
): Promise<{ status?: StatusResponse | undefined; metrics?: string | undefined }> {
  const [url = ''] = client.endpoints;
  const reported = await client.maintenance.status(url, { timeoutMs }).catch(() => undefined);
  if (reported !== undefined && !withMetrics) return { status: reported };
  const metrics = await readMetrics(url, tls, timeoutMs).catch(() => undefined);
  const status = reported ?? statusFromMetrics(metrics ?? '');
  const audit = auditFailureIn(metrics ?? '');
  if (status === undefined || audit === undefined) return { status, metrics };
  return { status: { ...status, errors: [...status.errors, `${name}: ${audit.reason}`] }, metrics };
}

/**
 * Unlike the Status request, metrics need no credentials. Undefined if the text is not a member's
 * metrics.
 */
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
    raftAppliedIndex: value('etcd_server_proposals_applied_total'),
    dbSize: value('etcd_mvcc_db_total_size_in_bytes'),
    errors: alarms.map(
      ({ labels }) =>
        `memberID:${parseId(labels['server_id'] ?? '')} alarm:${labels['alarm_type']}`,
    ),
  });
}

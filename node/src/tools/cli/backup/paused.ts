// Scheduled backups pause while a cluster serves no clients by design. Its primary has the data.
import { isDrill } from '../../../operations/standby-state/index.ts';
import { readStates } from '../../../foundation/client/member-pages.ts';
import type { ClusterAccess } from '../../../operations/cluster-access/index.ts';
import type { KitFile } from '../../../operations/cluster-config/index.ts';
import { KubernetesApi, RecordStore, isStandby } from '../../../operations/kubernetes/index.ts';
import type { ReportedCode } from '../../../foundation/wire/member-states.ts';

const TIMEOUT_MS = 3_000;

const STANDBY = 'the cluster is a standby, and has no data of its own until it is promoted';
const REASONS: Partial<Record<ReportedCode, string>> = {
  standby: STANDBY,
  'standby-stalled': STANDBY,
  'stepped-down': 'the cluster has stepped down, and its successor has the current data',
};

/** Undefined unless there is evidence, so that a cluster that is down still fails its backup. */
export async function whyPaused(
  { endpoints, tls }: Pick<ClusterAccess, 'endpoints' | 'tls'>,
  kit: KitFile | undefined,
): Promise<string | undefined> {
  // The members of a standby may be starting or down.
  if (kit !== undefined && (await isRecordedStandby(kit).catch(() => false))) return STANDBY;
  const reasonAt = async (endpoint: string) => {
    const report = await readStates(endpoint, tls?.client, TIMEOUT_MS);
    return report?.states.map(({ code }) => REASONS[code]).find(Boolean);
  };
  let reason: string | undefined;
  // One member that serves decides, because the endpoints may be those of both sites.
  for (const endpoint of endpoints) {
    const found = await reasonAt(endpoint).catch(() => null);
    if (found === undefined) return undefined;
    reason ??= found ?? undefined;
  }
  return reason;
}

async function isRecordedStandby({ name, namespace }: KitFile): Promise<boolean> {
  const api = KubernetesApi.fromPod(undefined, TIMEOUT_MS);
  const store = new RecordStore(api, { namespace, statefulSet: name });
  const record = await store.read().finally(() => api.close());
  return record !== undefined && (isStandby(record) || isDrill(record.standby));
}

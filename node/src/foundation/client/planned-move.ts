// Tells a planned move to a standby from a restore. Both change the cluster ID, but a move loses no
// write, so the locks of a session are still valid.
import { formatId } from '../base/index.ts';
import { ArchiveService } from '../wire/gen/archive.ts';
import type { CallOptions } from './options.ts';
import type { Caller } from './transport.ts';

/** The member that has responded. */
export interface Responder {
  /** 0n if a proxy has omitted it. */
  readonly clusterId: bigint;
  readonly endpoint: string | undefined;
}

/** Never rejects. Without a clear response, the change counts as a restore. */
export async function hasMovedTo(
  { clusterId, endpoint }: Responder,
  formerId: bigint,
  calls: Caller,
  options: CallOptions,
): Promise<boolean> {
  try {
    // The former primary may still respond at the other endpoints.
    const call = { ...options, ...(endpoint && { endpoint }), retry: 'repeatable' } as const;
    const { promotion } = await calls.unary(ArchiveService.origin, {}, call);
    const mark = JSON.parse(promotion) as Record<string, unknown>; // only compared
    // A later restore keeps the mark, but not the cluster ID in it.
    const isOwn = mark['clusterId'] === formatId(clusterId);
    return isOwn && mark['kind'] === 'planned' && mark['sourceId'] === formatId(formerId);
  } catch {
    return false;
  }
}

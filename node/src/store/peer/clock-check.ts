// Measures the round-trip time to a peer, and warns if its clock differs.
import { RAFT_ROUTES } from '../../foundation/wire/peer-routes.ts';
import type { PeerAddress } from './peer-address.ts';
import { callRoute, textOf } from './route-client.ts';

const MAX_DRIFT_MS = 1_000;

export async function checkClock({ context, id, best }: PeerAddress): Promise<void> {
  const { clock, requester, metrics, linkTimeoutMs: timeoutMs } = context;
  const startMs = clock.monotonicMs();
  const response = await callRoute(requester, RAFT_ROUTES.clock, [best], { timeoutMs }).catch(
    () => undefined,
  );
  if (response?.status !== 200) return;
  const roundTripMs = clock.monotonicMs() - startMs;
  metrics.roundTripSeconds?.(id, roundTripMs / 1000);
  const theirMs = Date.parse(/"Now":"([^"]+)"/.exec(textOf(response))?.[1] ?? '');
  // The peer read its clock at some point of the round trip, so the drift is measured from the
  // nearest end of that period.
  const driftMs = Math.max(theirMs - clock.wallMs(), clock.wallMs() - roundTripMs - theirMs);
  if (driftMs > MAX_DRIFT_MS)
    context.warn('high clock drift between members; check time synchronization', id, {
      'clock-drift': `${Math.round(driftMs)}ms`,
    });
}

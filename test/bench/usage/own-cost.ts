/** Measures the per-request cost of usage accounting in isolation. */
import { WorkSampler, type World } from '../../../node/src/foundation/base/index.ts';
import { ClientTable } from '../../../node/src/store/accounting/usage/client-table.ts';
import { PrefixActivity } from '../../../node/src/store/accounting/usage/prefix-activity.ts';
import { countRange } from '../../../node/src/store/accounting/usage/usage.ts';

export type Load = 'put' | 'range';

const REPEATS = 40;
const CALLS = 50_000;
/**
 * Accounting calls per request: reading, writing to the socket, the response, and a write's log
 * entry.
 */
const PIECES: Readonly<Record<Load, number>> = { put: 3, range: 2 };

/** Takes the fastest repeat, since the others include interference from the machine. */
export function ownCostNs(load: Load): number {
  const world = {
    clock: { monotonicMs: () => performance.now() },
    random: { uint32: () => 0x9e37_79b9 },
  } as World; // all that is asked for here
  const table = new ClientTable({ nameOf: () => '' }, new WorkSampler(world.clock, world.random));
  const activity = new PrefixActivity(2, world.random);
  const kinds = ['pods', 'leases', 'secrets', 'configmaps', 'events', 'nodes'];
  const keys = Array.from({ length: 64 }, (_, i) =>
    Buffer.from(`/registry/${kinds[i % kinds.length]}/default/web-${i}`),
  );
  const peers = Array.from({ length: 10 }, (_, i) => ({
    remoteAddress: `10.0.0.${i}:4711`,
    certificateCommonName: undefined,
    isSecure: false,
  }));
  const calls = peers.map((peer) => ({
    ...peer,
    path: '',
    timeoutMs: undefined,
    canceled: false,
    header: () => undefined,
    onCancel: () => () => {},
  }));
  const count = (i: number): void => {
    const client = table.of(calls[i % 10]!, peers[i % 10]);
    client.receivedBytes += 40;
    client.sentBytes += 40;
    for (let piece = 0; piece < PIECES[load]; piece++) client.work.end(client.work.begin(client));
    if (load === 'put') activity.of(keys[i & 63]!).writes++;
    else countRange(activity, table, keys[i & 63]!);
  };
  let quickest = Infinity;
  for (let repeat = 0; repeat < REPEATS; repeat++) {
    const beganMs = performance.now();
    for (let i = 0; i < CALLS; i++) count(i);
    quickest = Math.min(quickest, performance.now() - beganMs);
  }
  return (quickest * 1e6) / CALLS;
}

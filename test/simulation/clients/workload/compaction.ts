// A client that compacts like kube-apiserver, but more often.
import { KVService } from '../../../../node/src/foundation/wire/gen/rpc.ts';
import { CallError } from '../call-error.ts';
import type { Actor } from './actor.ts';

const PAUSE_MS = 3_000;

export async function runCompaction(actor: Actor): Promise<void> {
  await actor.pause(PAUSE_MS);
  return actor.repeat(() => compact(actor), PAUSE_MS);
}

/**
 * Usually a recent revision. Sometimes the current one, an already compacted one or a future one.
 */
async function compact(actor: Actor): Promise<void> {
  const { random, shared } = actor;
  const kind = random.below(20);
  const behind = kind === 0 ? -random.between(1, 50) : kind < 4 ? 0 : random.below(120);
  const revision = Math.max(1, shared.revision - behind);
  const response = await actor.ask(KVService.compact, { revision, physical: random.chance(0.3) });
  if (!(response instanceof CallError)) shared.compactRevision = revision;
}

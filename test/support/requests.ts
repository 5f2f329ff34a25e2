// Builds requests, and sends many of them.
import * as rpc from '../../node/src/foundation/wire/gen/rpc.ts';

/** A lease with this TTL outlasts any test. */
export const TTL_SECONDS = 86_400;

export const op = (fields: Partial<rpc.RequestOp>): rpc.RequestOp => rpc.RequestOp.create(fields);

export const putOp = (fields: Partial<rpc.PutRequest>): rpc.RequestOp =>
  op({ requestPut: rpc.PutRequest.create(fields) });

export const nested = (success: rpc.RequestOp[]): rpc.RequestOp =>
  op({ requestTxn: rpc.TxnRequest.create({ success }) });

export async function inParallel<T>(
  items: readonly T[],
  workers: number,
  run: (item: T) => Promise<unknown>,
): Promise<void> {
  const queue = items.values();
  const work = async (): Promise<void> => {
    for (const item of queue) await run(item);
  };
  await Promise.all(Array.from({ length: workers }, work));
}

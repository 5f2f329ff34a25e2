// What lock and elect share: a session that lasts as long as the command, and a key that it holds.
import type { Client, Session } from '../../../foundation/client/index.ts';
import type { Flags } from '../../terminal/flags.ts';
import { RangeResponse } from '../../../foundation/wire/gen/rpc.ts';
import { aborted, interruption } from './interruption.ts';
import { showRange } from './kv.ts';
import { withClient } from './session.ts';

export interface Tenure {
  readonly client: Client;
  readonly session: Session;
  /** Aborted when the command is interrupted. */
  readonly signal: AbortSignal;
  /**
   * Prints the key and waits for an interruption.
   * @throws Error if `what` is lost
   */
  hold(key: string, what: 'the lock' | 'leadership'): Promise<void>;
}

/**
 * The session's keys are deleted however `work` ends.
 * @param ttl the default applies unless positive
 */
export function withTenure(
  flags: Flags,
  ttl: number,
  work: (tenure: Tenure) => Promise<void>,
): Promise<void> {
  const signal = interruption();
  return withClient(flags, async (client) => {
    const session = await client.session(ttl > 0 ? { ttl } : {});
    const hold: Tenure['hold'] = async (key, what) => {
      const held = AbortSignal.any([signal, session.signal]);
      const found = await client.range(key, { signal: held, timeoutMs: Infinity });
      const response = RangeResponse.create(found);
      if (what === 'the lock' && response.kvs.length === 0)
        throw new Error(`lost ${what}, because the key ${key} was deleted`);
      showRange(flags, response);
      await aborted(held);
      if (session.signal.aborted) throw new Error(`lost ${what}, because the session expired`);
    };
    try {
      await work({ client, session, signal, hold });
    } finally {
      if (!session.signal.aborted) await session.close();
    }
  });
}

// What lock and elect share: a session that lasts as long as the command, and a key that it holds.
import type { Client, Session } from '../../client/index.ts';
import type { Flags } from '../../command-line/flags.ts';
import { aborted, interruption } from './interruption.ts';
import { getKey, showRange } from './kv.ts';
import { withClient } from './session.ts';

export interface Tenure {
  readonly client: Client;
  readonly session: Session;
  /** Aborted when the command is interrupted. */
  readonly signal: AbortSignal;
  /** Prints the key and waits for an interruption. @throws Error with one of the given messages */
  hold(key: string, errors: { readonly expired: string; readonly missing?: string }): Promise<void>;
}

/** The session's keys are deleted however `work` ends. @param ttl the default applies unless positive */
export function withTenure(
  flags: Flags,
  ttl: number,
  work: (tenure: Tenure) => Promise<void>,
): Promise<void> {
  const signal = interruption();
  return withClient(flags, async (client) => {
    const session = await client.session(ttl > 0 ? { ttl } : {});
    const hold: Tenure['hold'] = async (key, { expired, missing }) => {
      const response = await getKey(client, key);
      if (missing !== undefined && response.kvs.length === 0) throw new Error(missing);
      showRange(flags, response);
      await aborted(AbortSignal.any([signal, session.signal]));
      if (session.signal.aborted) throw new Error(expired);
    };
    try {
      await work({ client, session, signal, hold });
    } finally {
      if (!session.signal.aborted) await session.close();
    }
  });
}

// elect: campaigns in or observes a leader election.
import { Election } from '../../../foundation/client/index.ts';
import { RangeResponse } from '../../../foundation/wire/gen/rpc.ts';
import type { Command } from '../../terminal/commands.ts';
import { UsageError } from '../../terminal/errors.ts';
import { boolFlag, type Flags } from '../../terminal/flags.ts';
import { inFormats } from './format.ts';
import { showRange } from './kv.ts';
import { withTenure } from './tenure.ts';

export const ELECT_COMMAND: Command = {
  name: 'elect',
  parameters: '<election-name> [proposal]',
  summary: 'Campaign in a leader election and hold leadership until interrupted',
  examples: ['binnacle ctl elect scheduler node-1', 'binnacle ctl elect --listen scheduler'],
  flags: [{ ...boolFlag('listen', 'Observe the election without taking part.'), short: 'l' }],
  run: inFormats(['json', 'fields', 'protobuf'], elect),
};

async function elect([name, proposal]: readonly string[], flags: Flags): Promise<void> {
  if (name === undefined)
    throw new UsageError(
      'elect needs <election-name> <proposal> to campaign, or --listen <election-name> to observe',
    );
  const listens = flags.bool('listen');
  if (listens !== (proposal === undefined))
    throw new UsageError(
      listens
        ? '--listen only observes the election; remove the proposal or the flag'
        : 'elect needs a proposal to campaign with; add one, or observe with --listen',
    );
  await withTenure(flags, 0, async ({ client, session, signal, hold }) => {
    const election = new Election(session, name);
    if (proposal !== undefined) {
      const leadership = await election.campaign(proposal, { signal, timeoutMs: Infinity });
      await hold(leadership.key, 'leadership');
      return leadership.resign();
    }
    try {
      for await (const leader of election.observe({ signal, timeoutMs: Infinity })) {
        const { header } = await client.range(leader.key, {
          countOnly: true,
          signal,
          timeoutMs: Infinity,
        });
        showRange(flags, RangeResponse.create({ header, kvs: [leader] }));
      }
      throw new Error('the watch of the election was closed; run the command again');
    } catch (error) {
      // An interruption is how a listener normally exits.
      if (!signal.aborted) throw error;
    }
  });
}

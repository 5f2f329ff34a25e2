// elect: campaigns in or observes a leader election.
import { Election, type Client } from '../../client/index.ts';
import { RangeResponse } from '../../wire/gen/rpc.ts';
import type { Command } from '../../command-line/commands.ts';
import { UsageError } from '../../command-line/errors.ts';
import { boolFlag, type Flags } from '../../command-line/flags.ts';
import { inFormats } from './format.ts';
import { aborted, interruption } from './interruption.ts';
import { getKey, showRange } from './kv.ts';
import { withClient } from './session.ts';

export const ELECT_COMMANDS: readonly Command[] = [
  {
    name: 'elect',
    parameters: '<election-name> [proposal]',
    summary: 'Campaign in a leader election and hold leadership until interrupted',
    examples: ['binnacle ctl elect scheduler node-1', 'binnacle ctl elect --listen scheduler'],
    flags: [{ ...boolFlag('listen', 'Observe the election without taking part.'), short: 'l' }],
    run: inFormats(['json', 'fields', 'protobuf'], elect),
  },
];

async function elect(args: readonly string[], flags: Flags): Promise<void> {
  const [name, proposal, ...more] = args;
  if (name === undefined || more.length > 0)
    throw new UsageError(
      'elect takes one election name argument and an optional proposal argument',
    );
  const listens = flags.bool('listen');
  if (proposal === undefined && !listens)
    throw new UsageError('no proposal argument but -l not set');
  if (proposal !== undefined && listens) throw new UsageError('proposal given but -l is set');
  const signal = interruption();
  await withClient(flags, (client) =>
    proposal === undefined
      ? observe(flags, client, name, signal)
      : campaign(flags, client, name, proposal, signal),
  );
}

async function observe(
  flags: Flags,
  client: Client,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const session = await client.session();
  try {
    for await (const leader of new Election(session, name).observe({ signal })) {
      const { header } = await client.range(leader.key, { countOnly: true });
      showRange(flags, RangeResponse.create({ header, kvs: [leader] }));
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    if (!session.signal.aborted) await session.close();
  }
  if (!signal.aborted) throw new Error('elect: observer lost');
}

async function campaign(
  flags: Flags,
  client: Client,
  name: string,
  proposal: string,
  signal: AbortSignal,
): Promise<void> {
  const session = await client.session();
  try {
    const election = new Election(session, name);
    const leadership = await election.campaign(proposal, { signal, timeoutMs: Infinity });
    showRange(flags, await getKey(client, leadership.key));
    await aborted(AbortSignal.any([signal, session.signal]));
    if (session.signal.aborted) throw new Error('elect: session expired');
    await leadership.resign();
  } finally {
    if (!session.signal.aborted) await session.close();
  }
}

// lock: holds a named lock until interrupted, or while a command runs.
import { Mutex, type Client } from '../../../foundation/client/index.ts';
import type { Command } from '../../terminal/commands.ts';
import { ExitError, UsageError } from '../../terminal/errors.ts';
import { intFlag, type Flags } from '../../terminal/flags.ts';
import { runChild } from './child.ts';
import { inFormats } from './format.ts';
import { withTenure } from './tenure.ts';

export const LOCK_COMMAND: Command = {
  name: 'lock',
  parameters: '<lockname> [command arguments…]',
  summary: 'Acquire a named lock and hold it until interrupted or until a command exits',
  examples: ['binnacle ctl lock deploy ./deploy.sh'],
  flags: [
    intFlag(
      'ttl',
      '10',
      'Session TTL in seconds. The lock is released if its holder is unreachable for this long.',
    ),
  ],
  run: inFormats(['json', 'fields', 'protobuf'], lock),
};

async function lock(args: readonly string[], flags: Flags): Promise<void> {
  const [name, ...command] = args;
  if (name === undefined)
    throw new UsageError('lock needs a name: lock <lockname> [command arguments…]');
  await withTenure(flags, flags.number('ttl'), async ({ client, session, signal, hold }) => {
    const held = await new Mutex(session, name).lock({ signal, timeoutMs: Infinity });
    if (command.length > 0) await runHolding(client, held.key, command);
    else await hold(held.key, 'the lock');
    await held.release();
  });
}

/**
 * Passes the lock to the command in the same variables as etcdctl.
 * @throws ExitError with the command's exit code
 */
async function runHolding(client: Client, key: string, command: readonly string[]): Promise<void> {
  const { revision } = await client.range(key);
  const { exitCode, failure } = await runChild(command, {
    ETCD_LOCK_KEY: key,
    ETCD_LOCK_REV: String(revision),
  });
  if (failure !== '') throw new ExitError(exitCode, failure);
}

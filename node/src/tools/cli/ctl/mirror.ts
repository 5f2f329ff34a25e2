// make-mirror: copies keys to another cluster, then replicates their changes until interrupted.
import { Client, type ClientOptions } from '../../../foundation/client/index.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import { UsageError } from '../../terminal/errors.ts';
import { boolFlag, intFlag, textFlag, type Flags } from '../../terminal/flags.ts';
import { passwordLogin } from '../../terminal/login.ts';
import { print } from './format.ts';
import { stopRequest } from './interruption.ts';
import { Mirror, type Rename } from './mirror-copy.ts';
import { isNotConnected } from './reachable.ts';
import { limitsOf, tlsFiles, withClient } from './session.ts';

const PROGRESS_INTERVAL_MS = 30_000;

export const MIRROR_COMMAND: Command = {
  name: 'make-mirror',
  parameters: '<destination>',
  summary: 'Continuously mirror keys to another cluster',
  examples: ['binnacle ctl make-mirror --prefix /config/ 10.0.1.1:2379'],
  flags: [
    textFlag('prefix', '', 'Mirror only keys with this prefix.'),
    intFlag('rev', '0', 'Skip the initial copy and mirror changes starting at this revision.'),
    intFlag(
      'max-txn-ops',
      '128',
      'Maximum number of operations per transaction at the destination.',
    ),
    textFlag('dest-prefix', '', 'Replace --prefix with this prefix at the destination.'),
    boolFlag('no-dest-prefix', 'Remove --prefix from the keys at the destination.'),
    textFlag('dest-cert', '', 'Path to the client TLS certificate file for the destination.'),
    textFlag('dest-key', '', 'Path to the client TLS key file for the destination.'),
    textFlag(
      'dest-cacert',
      '',
      "Path to the CA bundle used to verify the destination's certificate.",
    ),
    boolFlag(
      'dest-insecure-transport',
      'Connect without TLS if the destination has no scheme.',
      true,
    ),
    textFlag('dest-user', '', 'User name at the destination, as NAME or NAME:PASSWORD.'),
    textFlag(
      'dest-password',
      '',
      'Password at the destination. If set, --dest-user must contain only the name.',
    ),
  ],
  run: makeMirror,
};

async function makeMirror(args: readonly string[], flags: Flags): Promise<void> {
  const [endpoint = ''] = exactly(args, 'make-mirror', '<destination>');
  const rename = renaming(flags);
  const signal = stopRequest();
  using destination = new Client(await destinationOptions(flags, endpoint));
  const maxOps = flags.number('max-txn-ops');
  const warn = (text: string): void => void process.stderr.write(`Warning: ${text}\n`);
  // Only an outage after the start is waited out. One before it may be a mistyped address.
  await destination.cluster.list({ serializable: true }).catch((error: unknown) => {
    if (isNotConnected(error)) throw error;
  });
  await withClient(flags, async (source) => {
    const mirror = new Mirror({ source, destination, rename, maxOps, signal, warn });
    const timer = setInterval(() => print(`${mirror.copied}\n`), PROGRESS_INTERVAL_MS);
    try {
      const prefix = flags.text('prefix');
      const from = flags.number('rev');
      await mirror.follow(prefix, from > 1 ? from : (await mirror.copy(prefix)) + 1);
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      clearInterval(timer);
      printResume(mirror);
    }
  });
}

/** A new first copy would not delete what the source has deleted meanwhile. */
function printResume({ nextRevision }: Mirror): void {
  process.stderr.write(
    nextRevision === undefined
      ? 'The first copy is incomplete. Delete its keys at the destination before you start again.\n'
      : `To resume, run the same command with --rev=${nextRevision}, before the source compacts that revision.\n`,
  );
}

function renaming(flags: Flags): Rename {
  const prefix = flags.text('prefix');
  const given = flags.text('dest-prefix');
  const isLeftOut = flags.bool('no-dest-prefix');
  if (isLeftOut && given !== '')
    throw new UsageError('use only one of --dest-prefix and --no-dest-prefix');
  const { length } = Buffer.from(prefix);
  const replacement = Buffer.from(isLeftOut ? '' : given || prefix);
  return (key) => Buffer.concat([replacement, key.subarray(length)]);
}

async function destinationOptions(flags: Flags, endpoint: string): Promise<ClientOptions> {
  const files = tlsFiles(['dest-cacert', 'dest-cert', 'dest-key'], flags);
  const tls = files ?? (flags.bool('dest-insecure-transport') ? undefined : {});
  const user = flags.text('dest-user');
  const password = flags.text('dest-password');
  return {
    endpoints: [endpoint],
    ...limitsOf(flags),
    ...(tls && { tls }),
    ...(await passwordLogin(user, password, 'Destination Password: ')),
  };
}

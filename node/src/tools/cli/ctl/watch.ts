// watch: prints events until interrupted or cancelled, and optionally runs a command for each one.
import { messageOf, printable } from '../../../foundation/base/index.ts';
import type { Client, WatchOptions } from '../../../foundation/client/index.ts';
import { EXIT_INTERRUPTED, ExitError, InputError, UsageError } from '../../terminal/errors.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import { parseLine, boolFlag, intFlag, type FlagSpec, type Flags } from '../../terminal/flags.ts';
import { bytesFromEscaped } from '../../../foundation/base/escaped-bytes.ts';
import { requireText } from '../../../foundation/platform/process/invocation.ts';
import { runChild } from './child.ts';
import { inFormats } from './format.ts';
import { aborted, stopRequest } from './interruption.ts';
import { PREFIX } from './key-range.ts';
import { quoted } from './quoted.ts';
import { PREV_KV } from './requests.ts';
import { withClient } from './session.ts';
import { inputLines } from './standard-input.ts';
import { showEvents } from './watch-output.ts';
import { wordsOf } from './words.ts';

const WATCH_FLAGS: readonly FlagSpec[] = [
  PREFIX,
  PREV_KV,
  intFlag('rev', '0', 'Print changes from this revision onward. 0 means only new changes.'),
  boolFlag('progress-notify', 'Request periodic progress notifications from the server.'),
];

/** Alternatives to the key arguments. */
export const WATCH_VARIABLES = {
  key: 'ETCDCTL_WATCH_KEY',
  rangeEnd: 'ETCDCTL_WATCH_RANGE_END',
} as const;

export const WATCH_COMMAND: Command = {
  name: 'watch',
  takesBytes: true,
  parameters: '[key] [range_end] [-- command arguments…]',
  summary: 'Watch a key or a range of keys, optionally running a command for each event',
  examples: [
    'binnacle ctl watch /config/ --prefix',
    'binnacle ctl watch /config/color -- ./reload.sh',
  ],
  flags: [
    ...WATCH_FLAGS,
    {
      ...boolFlag(
        'interactive',
        'Read commands from standard input: `watch [flags] <key> …` or `progress`.',
      ),
      short: 'i',
    },
  ],
  run: inFormats(['json', 'fields', 'protobuf'], watch),
};

/** One watch, from the command line or from a line in interactive mode. */
interface WatchSpec {
  readonly key: Uint8Array;
  readonly options: WatchOptions;
  /** The command to run for each event; empty if there is none. */
  readonly command: readonly string[];
}

async function watch(
  args: readonly string[],
  flags: Flags,
  afterDashes?: readonly string[],
): Promise<void> {
  const signal = stopRequest();
  if (flags.bool('interactive')) {
    exactly(args, 'watch --interactive');
    await withClient(flags, (client) => watchLines(flags, client, signal));
    return;
  }
  const spec = parseWatchSpec(args, flags, afterDashes, bytesFromEscaped);
  requireText(spec.command);
  await withClient(flags, (client) => follow(flags, client, spec, signal));
  if (!signal.aborted) throw new ExitError(EXIT_INTERRUPTED, 'watch is canceled by the server');
}

/** @throws UsageError if the key is missing or there are too many arguments */
function parseWatchSpec(
  args: readonly string[],
  flags: Flags,
  command: readonly string[] | undefined,
  bytesOf: (word: string) => Uint8Array,
): WatchSpec {
  if (command?.length === 0)
    throw new UsageError('nothing follows --; add the command to run for each event, or remove --');
  const given = args.slice(0, args.length - (command?.length ?? 0)).map(bytesOf);
  const [key, rangeEnd, ...more] = [...keysFromEnvironment(given.length > 0), ...given];
  if (key === undefined || more.length > 0)
    throw new UsageError('watch needs one or two arguments: <key> [range_end]');
  const prefix = flags.bool('prefix');
  if (prefix && rangeEnd !== undefined)
    throw new UsageError('--prefix sets the end of the range; remove the second key or the flag');
  const startRevision = flags.number('rev');
  return {
    key,
    options: {
      prevKv: flags.bool('prev-kv'),
      progressNotify: flags.bool('progress-notify'),
      ...(startRevision > 0 && { startRevision }),
      ...(prefix && { prefix }),
      ...(rangeEnd !== undefined && { rangeEnd }),
    },
    command: command ?? [],
  };
}

function keysFromEnvironment(areGiven: boolean): Uint8Array[] {
  const { key: keyName, rangeEnd: endName } = WATCH_VARIABLES;
  const [key = '', rangeEnd = ''] = [process.env[keyName], process.env[endName]];
  if (key === '' && rangeEnd !== '')
    throw new UsageError(
      `${endName}=${quoted(rangeEnd)} needs the start of the range; set ${keyName} too`,
    );
  if (key === '') return [];
  if (areGiven)
    throw new UsageError(`the key is both an argument and in ${keyName}; remove one of them`);
  return [key, rangeEnd].filter((one) => one !== '').map((one) => Buffer.from(one));
}

/** Returns when interrupted, or after reporting that the server cancelled the watch. */
async function follow(
  flags: Flags,
  client: Client,
  { key, options, command }: WatchSpec,
  signal: AbortSignal,
): Promise<void> {
  const responses = client.watch(key, { ...options, signal })[Symbol.asyncIterator]();
  for (;;) {
    const next = await responses.next().catch((error: unknown) => {
      process.stderr.write(`watch was canceled (${printable(messageOf(error))})\n`);
      return { done: true } as const;
    });
    if (next.done) return;
    const { header, events } = next.value;
    showEvents(flags, next.value);
    if (command.length === 0) continue;
    for (const { type, kv } of events) {
      const { failure } = await runChild(command, {
        ETCD_WATCH_REVISION: String(header.revision),
        ETCD_WATCH_EVENT_TYPE: quoted(type.toUpperCase()),
        ETCD_WATCH_KEY: quoted(kv.key),
        ETCD_WATCH_VALUE: quoted(kv.value),
      });
      if (signal.aborted) return; // Ctrl-C also interrupts the child
      if (failure !== '')
        throw new Error(`command [${command.map(quoted).join(' ')}] error (${failure})`);
    }
  }
}

/**
 * Reads commands until interrupted.
 * @throws InputError at end of input, or the failure of a watch's command
 */
async function watchLines(flags: Flags, client: Client, signal: AbortSignal): Promise<void> {
  const { promise: failed, reject: fail } = Promise.withResolvers<never>();
  const interrupted = aborted(signal);
  const lines = inputLines();
  for (;;) {
    const next = await Promise.race([lines.next(), failed, interrupted]);
    if (next === undefined) return;
    if (next.done)
      throw new InputError(
        'standard input was closed (EOF); keep it open for as long as the watches should run',
      );
    const line = next.value;
    try {
      const [command = '', ...rest] = wordsOf(line);
      if (command === 'progress') client.requestProgress();
      else if (command === 'watch') {
        const { words, flags: own, afterDashes } = parseLine(rest, WATCH_FLAGS);
        const spec = parseWatchSpec(words, own, afterDashes, (word) => Buffer.from(word, 'latin1'));
        follow(flags, client, spec, signal).catch(fail);
      } else throw new UsageError('the commands are watch and progress');
    } catch (error) {
      process.stderr.write(`Ignored ${quoted(line)}: ${messageOf(error)}\n`);
    }
  }
}

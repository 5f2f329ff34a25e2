// `binnacle limits`: rate limits and quotas for users, certificates and prefixes. Limits are stored
// as reserved keys.
import { messageOf, parseByteSize, prefixEnd, printable } from '../../foundation/base/index.ts';
// Bypasses the module's index, which loads the whole server.
import {
  LIMITS_PREFIX,
  LIMIT_NAMES,
  PREFIX_ONLY_LIMITS,
  SUBJECT_KINDS,
  limitsKey,
  readLimits,
  subjectOf,
  type LimitName,
  type Limits,
  type Subject,
  type SubjectKind,
} from '../../store/accounting/limits/limit.ts';
import { compare, op, type Client, type KeyValue } from '../../foundation/client/index.ts';
import { exactly, type Program } from '../terminal/commands.ts';
import { UsageError } from '../terminal/errors.ts';
import { textFlag, type FlagSpec, type Flags } from '../terminal/flags.ts';
import { WRITE_OUT, formatOf, printRows } from '../terminal/output.ts';
import { CLIENT_GLOBALS, GLOBAL_FLAGS, withClient } from './ctl/session.ts';

const FLAG_NAMES: Readonly<Record<LimitName, string>> = {
  requestsPerSecond: 'requests-per-second',
  bytesPerSecond: 'bytes-per-second',
  watchers: 'watchers',
  keys: 'keys',
  storedBytes: 'stored-bytes',
};

const SET_FLAGS: readonly FlagSpec[] = [
  textFlag('requests-per-second', '', 'Maximum requests per second on each member.'),
  textFlag(
    'bytes-per-second',
    '',
    'Maximum request and response bytes per second on each member, for example 10Mi.',
  ),
  textFlag('watchers', '', 'Maximum number of open watchers on each member.'),
  textFlag('keys', '', 'Maximum number of keys under a prefix.'),
  textFlag('stored-bytes', '', 'Maximum size of a prefix, including its history, for example 1Gi.'),
];

const SUBJECT = '<user|certificate|prefix> <name>';

export const LIMITS: Program = {
  name: 'binnacle',
  summary: 'Manage rate limits and quotas for users, client certificates and key prefixes.',
  ...CLIENT_GLOBALS,
  flags: GLOBAL_FLAGS.map((flag) => (flag.name === WRITE_OUT.name ? WRITE_OUT : flag)),
  commands: [
    {
      name: 'limits set',
      parameters: SUBJECT,
      summary: 'Set rate limits or quotas for a user, certificate or prefix',
      description:
        'Limits that you do not specify are left unchanged. Set a limit to `none` to remove it.',
      examples: [
        {
          caption: 'Rate-limit a user',
          line: 'binnacle limits set user ci --requests-per-second 100',
        },
        {
          caption: 'Set a quota on a prefix',
          line: 'binnacle limits set prefix /jobs/ --keys 10000 --stored-bytes 1Gi',
        },
        { caption: 'Remove one limit', line: 'binnacle limits set prefix /jobs/ --keys none' },
      ],
      flags: SET_FLAGS,
      run: (args, flags) => set(subjectIn(args, 'limits set'), flags),
    },
    {
      name: 'limits list',
      summary: 'List all limits',
      examples: ['binnacle limits list -w table'],
      run: (_, flags) => list(flags),
    },
    {
      name: 'limits delete',
      parameters: SUBJECT,
      summary: 'Delete all limits of a user, certificate or prefix',
      examples: ['binnacle limits delete user ci'],
      run: (args, flags) => remove(subjectIn(args, 'limits delete'), flags),
    },
  ],
};

/** @throws UsageError */
function subjectIn(args: readonly string[], command: string): Subject {
  const [word = '', name = ''] = exactly(args, command, '<user|certificate|prefix>', '<name>');
  const kind = SUBJECT_KINDS.find((one) => one === word);
  if (kind === undefined)
    throw new UsageError(
      `${command}: invalid kind ${JSON.stringify(word)}; use user, certificate or prefix`,
    );
  if (name === '' && kind !== 'prefix')
    throw new UsageError(`${command}: the ${kind} name is empty`);
  return { kind, name };
}

async function set(subject: Subject, flags: Flags): Promise<void> {
  const changes = changesIn(subject.kind, flags);
  const key = limitsKey(subject);
  await withClient(flags, async (client) => {
    const old = await client.get(key);
    const limits = changed(old === undefined ? {} : limitsOf(old), changes);
    const isEmpty = Object.keys(limits).length === 0;
    const change = isEmpty ? op.delete(key) : op.put(key, JSON.stringify(limits));
    const { succeeded } = await client
      .txn()
      .if(compare.modRevision(key, '=', old?.modRevision ?? 0))
      .thenDo(change)
      .commit();
    if (!succeeded)
      throw new Error(
        'another client changed these limits concurrently; nothing was set. Run the command again',
      );
    process.stdout.write(`${textOf(subject)}: ${isEmpty ? 'no limits' : wordsOf(limits)}\n`);
  });
}

/**
 * In the result, zero means that the limit is removed.
 * @throws UsageError
 */
function changesIn(kind: SubjectKind, flags: Flags): Map<LimitName, number> {
  const changes = new Map<LimitName, number>();
  for (const name of LIMIT_NAMES) {
    const flag = FLAG_NAMES[name];
    if (!flags.isGiven(flag)) continue;
    if (kind !== 'prefix' && PREFIX_ONLY_LIMITS.includes(name))
      throw new UsageError(
        `--${flag} applies only to prefixes, because the store does not record who wrote a key. For example: limits set prefix /jobs/ --${flag} …`,
      );
    changes.set(name, amountOf(flags.text(flag), flag));
  }
  if (changes.size > 0) return changes;
  const known = Object.values(FLAG_NAMES).map((flag) => `--${flag}`);
  throw new UsageError(`limits set: specify at least one of ${known.join(', ')}`);
}

function amountOf(text: string, flag: string): number {
  if (text === 'none') return 0;
  const amount = parseByteSize(text);
  if (amount !== undefined && amount >= 1) return amount;
  throw new UsageError(
    `invalid argument ${JSON.stringify(text)} for --${flag}: it must be a positive integer, such as 100, 10K, 500MB or 1GiB, or none`,
  );
}

function changed(before: Limits, changes: ReadonlyMap<LimitName, number>): Limits {
  const all = LIMIT_NAMES.map((name) => [name, changes.get(name) ?? before[name] ?? 0] as const);
  return Object.fromEntries(all.filter(([, limit]) => limit > 0));
}

/** @throws Error naming the key */
function limitsOf(kv: KeyValue): Limits {
  try {
    return readLimits(kv.text());
  } catch (error) {
    const why = messageOf(error);
    throw new Error(
      `${kv.keyText()} does not contain valid limits: ${why}. Delete the limits and set them again`,
      { cause: error },
    );
  }
}

async function remove(subject: Subject, flags: Flags): Promise<void> {
  const { deleted } = await withClient(flags, (client) => client.delete(limitsKey(subject)));
  if (deleted === 0) throw new Error(`${textOf(subject)} has no limits`);
  process.stdout.write(`${textOf(subject)}: no limits\n`);
}

async function list(flags: Flags): Promise<void> {
  const format = formatOf(flags);
  const all = await withClient(flags, read);
  if (format !== 'simple') {
    const json = all.map(({ subject, limits }) => ({ ...subject, ...limits }));
    const headers = ['kind', 'name', ...Object.values(FLAG_NAMES)];
    const rows = all.map(({ subject: { kind, name }, limits }) => [
      kind,
      name,
      ...LIMIT_NAMES.map((limit) => String(limits[limit] ?? '')),
    ]);
    return printRows(flags, { headers, rows, json });
  }
  for (const { subject, limits } of all)
    process.stdout.write(`${textOf(subject)}: ${wordsOf(limits)}\n`);
  if (all.length === 0) process.stdout.write('No limits are set.\n');
}

interface Entry {
  readonly subject: Subject;
  readonly limits: Limits;
}

async function read(client: Client): Promise<Entry[]> {
  const found: Entry[] = [];
  for await (const one of client.getAll(LIMITS_PREFIX, { rangeEnd: prefixEnd(LIMITS_PREFIX) })) {
    const subject = subjectOf(one.keyText());
    try {
      if (subject !== undefined) found.push({ subject, limits: limitsOf(one) });
      else
        process.stderr.write(
          `${printable(one.keyText())} is not a valid limit key and is ignored\n`,
        );
    } catch (error) {
      process.stderr.write(`${printable(messageOf(error))}\n`);
    }
  }
  return found;
}

const textOf = ({ kind, name }: Subject): string => `${kind} ${printable(JSON.stringify(name))}`;

const wordsOf = (limits: Limits): string =>
  LIMIT_NAMES.filter((name) => limits[name] !== undefined)
    .map((name) => `${FLAG_NAMES[name]}=${limits[name]}`)
    .join(', ');

// `binnacle console`: a local web console that runs with the permissions of the user who starts it.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { Client, type ClientOptions } from '../../foundation/client/index.ts';
import { keyText, startConsole, type CountedUsage } from '../console/index.ts';
import { readPemFileSync } from '../../foundation/platform/index.ts';
import { BINNACLE_VERSION } from '../../store/server-flags/version.ts';
import { boolFlag, intFlag, textFlag, type FlagSpec, type Flags } from '../terminal/flags.ts';
import { rejectFlags } from '../terminal/arguments.ts';
import { UsageError } from '../terminal/errors.ts';
import { KEY_FILE, POINT_FLAGS, POINT_NAMES, TITLE } from '../terminal/point-flags.ts';
import { CLIENT_GLOBALS, clientOptions } from './ctl/session.ts';
import { BACKUP_STATUS_FILE, findingsOf, observeCluster } from './doctor.ts';
import { comparisonOf, healthOf } from './doctor/health.ts';
import { soleCommand } from '../terminal/program.ts';
import { Members, NoUsageError, type MemberReport } from './top/members.ts';
import { prefixRows } from './top/rows.ts';

const FLAGS: readonly FlagSpec[] = [
  boolFlag(
    'write',
    'Allow changes to keys and leases. Without this flag, the console is read-only.',
  ),
  intFlag('port', '0', 'Port to listen on at 127.0.0.1. 0 selects a free port.'),
  textFlag(
    'from',
    '',
    'Show a backup destination, a snapshot file or the data directory of a stopped member, instead of the running cluster. The flags that select a point default to the destination of the local cluster.',
  ),
  ...POINT_FLAGS,
  KEY_FILE,
  TITLE,
  BACKUP_STATUS_FILE,
];

export const CONSOLE = soleCommand({
  name: 'console',
  summary: 'Start a local web console for keys, usage, live changes, leases and health',
  description:
    'The console listens only on 127.0.0.1 and has the permissions of the user who starts it. Press Ctrl-C to stop it.',
  examples: [
    'binnacle console',
    {
      caption: 'Allow changes, and listen on a fixed port',
      line: 'binnacle console --write --port 8080',
    },
    { caption: 'Look inside a snapshot', line: 'binnacle console --from snapshot.db' },
  ],
  flags: FLAGS,
  globals: CLIENT_GLOBALS,
  run: (_, flags) =>
    ['from', ...POINT_NAMES].some((name) => flags.isGiven(name)) ? serveCopy(flags) : serve(flags),
});

async function serveCopy(flags: Flags): Promise<void> {
  if (flags.bool('write')) throw new UsageError('a backup is read-only; remove --write');
  if (flags.isGiven('from') && flags.text('from') === '')
    throw new UsageError('--from is empty: name a source, or omit it');
  const { withOpenedCopy } = await import('./backup/open.ts');
  const noCluster = (): Promise<never> => Promise.reject(new Error('a backup has no members'));
  // The flags that only the backup commands have.
  const all = flags.withDefaults({ secondary: 'false', 'cluster-name': '' });
  await withOpenedCopy(flags.text('from'), all, async (copy) => {
    const console = await startConsole({
      client: copy.client,
      isWritable: false,
      port: flags.number('port'),
      version: BINNACLE_VERSION,
      source: copy.title,
      user: '',
      usage: () => Promise.resolve(undefined),
      examine: noCluster,
      compare: noCluster,
    });
    process.stdout.write(
      `Binnacle console: ${console.url}\nIt shows ${copy.title}, read-only. Press Ctrl-C to stop.\n`,
    );
    await copy.untilStopped().finally(() => console.close());
  });
}

async function serve(flags: Flags): Promise<void> {
  rejectFlags(flags, ['allow-unverified', KEY_FILE.name], 'without --from');
  const options = await clientOptions(flags);
  const client = new Client(options);
  const isWritable = flags.bool('write');
  const members = new Members(flags);
  const console = await startConsole({
    client,
    isWritable,
    port: flags.number('port'),
    version: BINNACLE_VERSION,
    user: userOf(options),
    usage: usageOf(members),
    examine: async () => {
      const seen = await observeCluster(flags, false);
      return healthOf(seen, await findingsOf(flags, seen));
    },
    compare: async () => comparisonOf(await observeCluster(flags, true)),
  });
  process.stdout.write(
    `Binnacle console: ${console.url}\n` +
      `${isWritable ? 'Changes are allowed.' : 'Read-only; use --write to allow changes.'} Press Ctrl-C to stop.\n`,
  );
  await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
  await console.close();
  client.close();
  members.close();
}

/** Rates cover the time since the previous call. */
function usageOf(members: Members): () => Promise<CountedUsage | undefined> {
  let former: MemberReport[] = [];
  return async () => {
    const reports = await members.reports().catch((error: unknown) => {
      if (!(error instanceof NoUsageError)) throw error;
    });
    if (reports?.some(({ report }) => (report?.depth ?? 0) > 0) !== true) return undefined;
    const rows = prefixRows(reports, former);
    // A member that has restarted has no earlier sample.
    const hasRates = rows.every(({ rates }) => rates !== undefined);
    former = reports;
    return {
      hasRates,
      unreachable: reports.filter(({ report }) => report === undefined).length,
      sizes: rows.map(({ prefix, keys, liveBytes, historyBytes, watchers, ...row }) => ({
        prefix: prefix === undefined ? '' : keyText(prefix),
        isKey: prefix?.length === 0,
        keys,
        watchers,
        bytes: liveBytes,
        historyBytes,
        writes: (hasRates ? row.rates! : row).writes,
        reads: (hasRates ? row.rates! : row).reads,
      })),
    };
  };
}

/** The effective user: the login name, or the certificate's common name. */
function userOf({ user, token, tls }: ClientOptions): string {
  if (user !== undefined) return user;
  const { cert, certFile } = tls ?? {};
  const pem =
    cert ?? (certFile === undefined ? undefined : readPemFileSync(certFile, 'certificate'));
  if (token !== undefined || pem === undefined) return '';
  const { subject } = new X509Certificate(pem);
  return /^CN=(.+)$/m.exec(subject)?.[1] ?? '';
}

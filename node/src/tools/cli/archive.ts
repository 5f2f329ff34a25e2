// `binnacle archive`: continuously archives a cluster's log for point-in-time recovery.
import {
  DEFAULT_WINDOW,
  loadCatalog,
  membersByRecency,
  openDestination,
  runArchiver,
  takeBaseBackup,
  type Destination,
} from '../../operations/backup/index.ts';
import { openClient, type ClusterAccess } from '../../operations/cluster-access/index.ts';
import { printable } from '../../foundation/base/index.ts';
import { Client } from '../../foundation/client/index.ts';
import { archiveSummary } from '../../foundation/client/archive-summary.ts';
import type { KitFile } from '../../operations/cluster-config/index.ts';
import { KubernetesApi, RecordStore } from '../../operations/kubernetes/index.ts';
import { answerInquiries } from '../../operations/standby/index.ts';
import { durationMs } from '../../store/server-flags/duration.ts';
import { accessOf, kitFile } from './backup/cluster.ts';
import {
  ALLOW_SHORTER_RETENTION,
  CLUSTER_FLAGS,
  COMPRESSION,
  ENCRYPTION_FLAGS,
  destinationArgument,
} from './backup/flags.ts';
import { kitStatus } from './backup/kit-status.ts';
import { printBackups } from './backup/list.ts';
import { settingsOf } from './backup/settings.ts';
import { UsageError } from '../terminal/errors.ts';
import { boolFlag, durationFlag, intFlag, textFlag, type Flags } from '../terminal/flags.ts';
import { loginOf } from '../terminal/login.ts';
import { WRITE_OUT, formatOf } from '../terminal/output.ts';
import { jsonText } from '../../foundation/wire/json/go-json.ts';
import { soleCommand } from '../terminal/program.ts';
import { podAccess } from './ctl/pod-access.ts';

const DAY_MS = 24 * 3_600_000;
/** Within Kubernetes' default grace period. */
const STOP_TIMEOUT_MS = 20_000;

const FLAGS = [
  durationFlag('interval', '1s', 'Time between uploads; about this much is lost in a disaster.'),
  durationFlag(
    'window',
    DEFAULT_WINDOW,
    'Keep every point of this period restorable; 0 keeps everything.',
  ),
  ALLOW_SHORTER_RETENTION,
  durationFlag('base-interval', '24h', 'Take a new base backup after this time.'),
  intFlag('base-entries', '1000000', 'Take a new base backup after this many log entries.'),
  durationFlag('hold', '1h', 'How long members keep the log after the archiver has stopped.'),
  boolFlag('skip-verify', 'Do not restore base backups into a temporary member.'),
  COMPRESSION,
  ...ENCRYPTION_FLAGS,
  textFlag(
    'step-down-for',
    '',
    'Make the cluster stop serving for good, in favor of the standby that has printed this token.',
  ),
  boolFlag('base-backup', 'Take a base backup now and exit. The archiver can keep running.'),
  boolFlag('status', 'Print the lag of the archive and exit.'),
  boolFlag('disable', 'Turn archiving off in the cluster and exit. Stop the archiver first.'),
];

export const ARCHIVE = soleCommand({
  name: 'archive',
  parameters: '[destination]',
  summary: 'Archive the log continuously to a directory or a bucket',
  description:
    'Takes a base backup if there is none, then uploads new log entries at every interval until it is stopped.',
  examples: [
    'binnacle archive /backups',
    {
      caption: 'Lose at most one second, and keep 30 days',
      line: "binnacle archive 's3://bucket/shop' --interval=500ms --window=30d",
    },
    'binnacle archive /backups --base-backup',
    'binnacle archive --status',
  ],
  flags: FLAGS,
  survivesClosedOutput: true,
  globals: { flags: [...CLUSTER_FLAGS, WRITE_OUT], environmentPrefix: 'ETCDCTL_' },
  run: async (args, flags) => {
    const given = destinationArgument(args);
    const modes = ['status', 'disable', 'base-backup'].filter((name) => flags.bool(name));
    if (modes.length > 1) throw new UsageError(`use either --${modes.join(' or --')}`);
    const mode = modes.find((name) => name !== 'base-backup');
    if (mode !== undefined && given !== '') {
      throw new UsageError(`--${mode} queries the cluster and takes no destination`);
    }
    const kit = await kitFile();
    if (mode === undefined) return archive(given, flags, kit);
    using client = await clientOf(flags, kit);
    await (mode === 'status' ? printStatus(client, flags) : disable(client));
  },
});

function note(line: string): void {
  process.stderr.write(`${new Date().toISOString()} ${printable(line)}\n`);
}

async function archive(given: string, flags: Flags, kit: KitFile | undefined): Promise<void> {
  const settings = {
    intervalMs: periodMs(flags, 'interval', '100ms'),
    windowMs: /^0[dhms]?$/.test(flags.text('window')) ? 0 : periodMs(flags, 'window', '1m'),
    baseIntervalMs: periodMs(flags, 'base-interval', '1m'),
    baseEntries: flags.number('base-entries'),
    stepDownFor: flags.text('step-down-for') || undefined,
    holdMs: periodMs(flags, 'hold', '1m'),
  };
  if (settings.baseEntries < 100) throw new UsageError('--base-entries must be at least 100');
  const backup = await settingsOf(given, flags, kit, 'named-only');
  const access = await accessResolver(flags, kit);
  const destination = await openDestination(backup.url);
  const isInPod = kit !== undefined && (process.env['KUBERNETES_SERVICE_HOST'] ?? '') !== '';
  const status = isInPod ? kitStatus(backup.url, flags, kit, note) : undefined;
  try {
    const options = { access, destination, backup, settings, status, note };
    if (flags.bool('base-backup')) {
      const { name } = await takeBaseBackup({ ...options, signal: new AbortController().signal });
      const saved = (await loadCatalog(destination)).backups.filter((one) => one.name === name);
      return printBackups(flags, saved);
    }
    using _ = isInPod && status ? answering(kit, destination) : undefined;
    await runArchiver({ ...options, signal: stopSignal() });
    note(
      `stopped. Members keep the log for ${flags.text('hold')} so that archiving can resume; 'binnacle archive --disable' turns it off now`,
    );
  } finally {
    status?.close();
    destination.close();
  }
}

/** Runs until it is disposed. */
function answering({ name, namespace }: KitFile, destination: Destination): Disposable {
  const api = KubernetesApi.fromPod();
  const stopped = new AbortController();
  const records = new RecordStore(api, { namespace, statefulSet: name });
  void answerInquiries(records, destination, stopped.signal);
  return {
    [Symbol.dispose]() {
      stopped.abort();
      api.close();
    },
  };
}

/**
 * A duration, which may also be given in days.
 * @throws UsageError
 */
function periodMs(flags: Flags, name: string, minimum: string): number {
  const days = /^(\d{1,5})d$/.exec(flags.text(name))?.[1];
  const ms = Math.round(days === undefined ? flags.durationMs(name) : Number(days) * DAY_MS);
  if (ms >= (durationMs(minimum) ?? 0) && ms <= 99_999 * DAY_MS) return ms;
  throw new UsageError(`--${name} must be between ${minimum} and 99999d, not ${flags.text(name)}`);
}

/** Prompts for a password only once. */
async function accessResolver(
  flags: Flags,
  kit: KitFile | undefined,
): Promise<() => Promise<ClusterAccess>> {
  const { login } = await accessOf(flags, kit);
  const wasPrompted = login?.password !== undefined && login.user === flags.text('user');
  const responded = wasPrompted ? flags.withDefaults({ password: login.password }) : flags;
  return () => accessOf(responded, kit);
}

function stopSignal(): AbortSignal {
  const abort = new AbortController();
  const giveUp = (): void => {
    note('exiting before the last upload is complete');
    process.exit(1);
  };
  const stop = (): void => {
    if (abort.signal.aborted) giveUp();
    abort.abort();
    setTimeout(giveUp, STOP_TIMEOUT_MS).unref();
  };
  process.on('SIGINT', stop).on('SIGTERM', stop);
  return abort.signal;
}

/** Also works in a member's container, which has no kit file. */
async function clientOf(flags: Flags, kit: KitFile | undefined): Promise<Client> {
  const pod = kit === undefined && !flags.isGiven('endpoints') ? podAccess() : undefined;
  if (pod === undefined) return openClient(await accessOf(flags, kit));
  const given = await loginOf(flags);
  const login = Object.keys(given).length > 0 ? given : pod.login;
  return new Client({ endpoints: [pod.endpoint], ...login, ...(pod.tls && { tls: pod.tls }) });
}

async function printStatus(client: Client, flags: Flags): Promise<void> {
  const isJson = formatOf(flags) === 'json';
  const [member] = await membersByRecency(client);
  const status = await client.archive.status(member && { endpoint: member.endpoint });
  const summary = status === undefined ? 'off' : archiveSummary(status);
  const json = { enabled: status !== undefined, summary, ...status, header: undefined };
  process.stdout.write(`${isJson ? jsonText(json) : `Archive: ${printable(summary)}`}\n`);
}

async function disable(client: Client): Promise<void> {
  const [leader] = await membersByRecency(client);
  if (leader?.role !== 'leader') throw new Error('cannot turn archiving off: there is no leader');
  await client.archive.disable(leader.endpoint);
  process.stdout.write('Archiving is off. The archive itself is unchanged.\n');
}

// `binnacle backup-agent`: the command of the backup static pod.
import { runAgent } from '../../control-plane/index.ts';
import { kubeadmMember } from '../../../operations/kubeadm/member.ts';
import { STATUS_FILE } from '../../../operations/kubeadm/index.ts';
import { parseSchedule } from '../../../operations/kubernetes/schedule.ts';
import { printable } from '../../../foundation/base/index.ts';
import { ALLOW_UNENCRYPTED, COMPRESSION, RETENTION_FLAGS, RETIRE_KEY } from '../backup/flags.ts';
import { settingsOf } from '../backup/settings.ts';
import { UsageError } from '../../terminal/errors.ts';
import { boolFlag, durationFlag, textFlag, type Flags } from '../../terminal/flags.ts';
import { LOGIN_FLAGS, loginOf } from '../../terminal/login.ts';
import { soleCommand } from '../../terminal/program.ts';
import { nodeCluster } from './defaults.ts';

const FLAGS = [
  textFlag('destination', '', 'A directory, or an s3://, azure:// or gs:// URL.'),
  textFlag('cluster-name', 'binnacle', 'Cluster name that identifies its backups.'),
  textFlag('schedule', '0 */6 * * *', 'Backup schedule in cron format (UTC).'),
  ...RETENTION_FLAGS,
  COMPRESSION,
  textFlag('encryption-key-file', '', 'File with 32-byte AES-256-GCM keys. The last key encrypts.'),
  ALLOW_UNENCRYPTED,
  RETIRE_KEY,
  boolFlag('skip-verify', 'Do not restore backups into a temporary member.'),
  textFlag('status-file', STATUS_FILE, 'Path to the file that records the last backup.'),
  boolFlag('continuous', 'Also archive the log continuously.'),
  durationFlag('interval', '1s', 'Time between uploads of the log.'),
  durationFlag('window', '7d', 'Keep every point of this period restorable.'),
];

export const BACKUP_AGENT = soleCommand({
  name: 'backup-agent',
  summary: 'Take backups and archive the log on a control plane node (run by a static pod)',
  description: '`binnacle static-pods` generates the manifest that runs this command.',
  examples: ['binnacle backup-agent --destination /mnt/backups --continuous'],
  flags: FLAGS,
  survivesClosedOutput: true,
  globals: {
    // Hidden, because only the environment also reaches the commands that the agent runs.
    flags: LOGIN_FLAGS.map((spec) => ({ ...spec, isHidden: true })),
    environmentPrefix: 'ETCDCTL_',
  },
  run: (_, flags) => run(flags),
});

async function run(flags: Flags): Promise<void> {
  const schedule = parseSchedule(flags.text('schedule'));
  if (typeof schedule === 'string') throw new UsageError(`--schedule: ${schedule}`);
  const settings = await settingsOf(flags.text('destination'), flags, undefined, 'named-only');
  const destination = settings.url;
  const cluster = nodeCluster(flags);
  const member = kubeadmMember();
  if (cluster === undefined || member === undefined) {
    throw new Error(
      "kubeadm's etcd certificates were not found: run this on a control plane node that has an etcd member. If kubeadm's certificatesDir is not the default, pass it to `binnacle static-pods --certificates-dir`",
    );
  }
  const passed = (...names: string[]): string[] =>
    names.filter((name) => flags.text(name) !== '').map((name) => `--${name}=${flags.text(name)}`);
  const shared = [
    ...passed('cluster-name', 'encryption-key-file', 'skip-verify'),
    ...['allow-unencrypted', 'allow-shorter-retention']
      .filter((name) => flags.bool(name))
      .map((name) => `--${name}`),
    ...flags.all(RETIRE_KEY.name).map((id) => `--${RETIRE_KEY.name}=${id}`),
    `--compression=${settings.compression}`,
    destination,
  ];
  const stopping = new AbortController();
  process.on('SIGINT', () => stopping.abort()).on('SIGTERM', () => stopping.abort());
  await runAgent({
    access: { ...cluster, name: flags.text('cluster-name'), login: await loginOf(flags) },
    member,
    destination,
    schedule,
    verifies: settings.verifies,
    statusFile: flags.text('status-file'),
    backupCommand: ['backup', 'run', ...passed('keep', 'keep-days', 'status-file'), ...shared],
    archiveCommand: flags.bool('continuous')
      ? ['archive', ...passed('interval', 'window'), ...shared]
      : undefined,
    note: (line) => process.stderr.write(`${new Date().toISOString()} ${printable(line)}\n`),
    signal: stopping.signal,
  });
}

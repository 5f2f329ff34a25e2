// `binnacle recover-node`: recovers a control plane node that has lost its data directory.
import { kubeadmMember } from '../../../operations/kubeadm/member.ts';
import { mountProblem } from '../../../operations/kubeadm/mount.ts';
import { nodeBackup } from '../../../operations/kubeadm/index.ts';
import { boolFlag, type Flags } from '../../terminal/flags.ts';
import { LOGIN_FLAGS, loginOf } from '../../terminal/login.ts';
import { note } from '../../terminal/progress.ts';
import { runRestore } from '../../../operations/recovery/bootstrap-from/run-restore.ts';
import { recoverNode } from '../../control-plane/index.ts';
import { readStates } from '../../../foundation/client/member-pages.ts';
import { soleCommand } from '../../terminal/program.ts';
import { RESTORE_FLAGS } from '../restore.ts';

const PASSED = [
  'from',
  'name',
  'time',
  'revision',
  'timeline',
  'allow-unverified',
  'restore-auth',
  'disable-auth',
];
const TIMEOUT_MS = 5_000;

export const RECOVER_NODE = soleCommand({
  name: 'recover-node',
  summary: 'Rejoin or restore the member of a control plane node that has lost its data',
  description:
    'If the other members have a quorum, the member rejoins them. If no member has data, the latest backup or archived point is restored. The command overwrites no data, and can be repeated.',
  examples: ['binnacle recover-node'],
  flags: [
    boolFlag(
      'force',
      'Continue without a quorum. Members that are unreachable must never start with their old data again.',
    ),
    ...RESTORE_FLAGS.filter(({ name }) => PASSED.includes(name)),
  ],
  globals: { flags: LOGIN_FLAGS, environmentPrefix: 'ETCDCTL_' },
  run,
});

async function run(_: readonly string[], flags: Flags): Promise<void> {
  const member = kubeadmMember();
  if (member === undefined)
    throw new Error(
      "kubeadm's etcd certificates were not found: run this as root on a control plane node",
    );
  const given = PASSED.filter((name) => flags.isGiven(name));
  const login = await loginOf(flags);
  // Other users can read a command line.
  const user = login.user && { ETCDCTL_USER: login.user, ETCDCTL_PASSWORD: login.password };
  const outcome = await recoverNode({
    member,
    login,
    isForced: flags.bool('force'),
    requiresRestore: given.length > 0,
    statesOf: (url) => readStates(url, member.client, TIMEOUT_MS),
    async restoreInto(dataDir) {
      const problem = await mountProblem(flags.text('from') || (nodeBackup()?.destination ?? ''));
      if (problem !== undefined) throw new Error(problem);
      await runRestore({
        command: [process.execPath, ...process.execArgv, process.argv[1] ?? ''],
        flags: [`--data-dir=${dataDir}`, ...given.map((name) => `--${name}=${flags.text(name)}`)],
        environment: { ...process.env, ...user },
        onLine(line) {
          if (!line.includes(dataDir) && !line.startsWith('Error: ')) note(line);
        },
      });
    },
    note,
  });
  process.stdout.write(`${outcome}\n`);
}

// Reads the target of a restore from its flags: the running cluster, new data directories, or
// selected keys.
import { join } from 'node:path';
import type { BackupSettings } from '../../../operations/backup/index.ts';
import type { Login } from '../../../foundation/client/index.ts';
import type { ClusterAccess } from '../../../operations/cluster-access/index.ts';
import type { KitFile } from '../../../operations/cluster-config/index.ts';
import {
  CONFLICT_POLICIES,
  LEASE_POLICIES,
  type RestoreRequest,
  type WritePolicy,
} from '../../../operations/recovery/index.ts';
import { selectionOf } from '../backup/archive-flags.ts';
import { accessOf, tlsPaths } from '../backup/cluster.ts';
import { rejectFlags } from '../../terminal/arguments.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { FlagSpec, Flags } from '../../terminal/flags.ts';
import { EXPIRED_LEASES, FORCE_RESTORE, ON_CONFLICT } from '../../terminal/job-flags.ts';
import { loginOf } from '../../terminal/login.ts';

type Target = RestoreRequest['target'];

export const POLICY_FLAGS: readonly FlagSpec[] = [
  { ...ON_CONFLICT, choices: CONFLICT_POLICIES },
  { ...EXPIRED_LEASES, choices: LEASE_POLICIES },
  FORCE_RESTORE,
];

/** @throws UsageError */
function policyOf(flags: Flags): WritePolicy {
  const isChosen = flags.isGiven('on-conflict');
  return {
    onConflict: isChosen ? flags.choice('on-conflict', CONFLICT_POLICIES) : 'keep',
    expiredLeases: flags.isGiven('expired-leases')
      ? flags.choice('expired-leases', LEASE_POLICIES)
      : 'regrant',
  };
}

const NEW_CLUSTER_FLAGS = ['initial-cluster', 'initial-cluster-token', 'member'];

/** @throws UsageError */
export function modeOf(flags: Flags): Target['kind'] {
  if (flags.number('bump-revision') < 0)
    throw new UsageError('--bump-revision must not be negative');
  const { prefixes, namespaces } = selectionOf(flags);
  if (prefixes.length + namespaces.length > 0) {
    const others = [
      'data-dir',
      ...NEW_CLUSTER_FLAGS,
      'bump-revision',
      'if-empty',
      'restore-auth',
      'disable-auth',
    ];
    rejectFlags(flags, others, 'when selected keys are restored into the running cluster');
    policyOf(flags);
    return 'prefix';
  }
  const partial = ['on-conflict', 'expired-leases', 'force'];
  rejectFlags(flags, partial, 'without --prefix or --kubernetes-namespace');
  const hasDataDir = flags.text('data-dir') !== '';
  if (hasDataDir && !flags.bool('in-place')) {
    rejectFlags(flags, ['if-empty'], 'with --data-dir, which must always be empty');
    rejectFlags(flags, ['compression'], 'with --data-dir, which takes no safety backup');
    return 'new-cluster';
  }
  if (hasDataDir || !(flags.bool('in-place') || flags.bool('plan') || flags.bool('undo'))) {
    throw new UsageError(
      'specify either --in-place to restore over the running cluster, --data-dir to restore into a new one, or --prefix to restore only some keys',
    );
  }
  rejectFlags(flags, NEW_CLUSTER_FLAGS, 'with --in-place');
  return 'in-place';
}

/** @throws UsageError */
export function checkUndo(args: readonly string[], flags: Flags): void {
  if (args.length > 0) throw new UsageError('use only one of NAME and --undo');
  const selectors = ['latest', 'time', 'revision', 'timeline', 'source-cluster'];
  const targets = ['prefix', 'kubernetes-namespace', 'data-dir', 'if-empty'];
  rejectFlags(flags, [...selectors, ...targets], 'with --undo, which reverts the last restore');
}

/** @throws UsageError */
export async function targetOf(
  kind: Target['kind'],
  flags: Flags,
  kit: KitFile | undefined,
  settings: BackupSettings,
): Promise<Target> {
  const revisionBump = flags.number('bump-revision');
  const authChoice = (login: Login | undefined) => ({
    restoresAuth: flags.bool('restore-auth'),
    disablesAuth: flags.bool('disable-auth'),
    rootPassword: flags.text('user') !== '' && login?.user === 'root' ? login.password : undefined,
  });
  if (kind === 'new-cluster') {
    // Most such restores need no login, so this does not prompt for a password.
    const hasPassword = flags.text('user').includes(':') || flags.text('password') !== '';
    const login = hasPassword ? await loginOf(flags) : undefined;
    return {
      kind,
      ...authChoice(login),
      login,
      initialCluster: flags.text('initial-cluster'),
      token: flags.text('initial-cluster-token'),
      dataDirs: dataDirsOf(flags),
      revisionBump,
      isBumpExact: flags.isGiven('bump-revision'),
    };
  }
  const access = await accessOf(flags, kit);
  if (kind === 'prefix') {
    const selection = selectionOf(flags);
    const policy = policyOf(flags);
    return {
      kind,
      access,
      kit,
      settings,
      takesSafetyBackup: !flags.bool('no-safety-backup'),
      selection,
      policy,
      isConflictPolicyChosen: flags.isGiven('on-conflict'),
      isLeasePolicyChosen: flags.isGiven('expired-leases'),
      isForced: flags.bool('force'),
    };
  }
  return {
    kind,
    access: withPeerFiles(access, flags),
    kit,
    isUndo: flags.bool('undo'),
    revisionBump,
    takesSafetyBackup: !flags.bool('no-safety-backup'),
    settings,
    ...authChoice(access.login),
    allowsAbsent: flags.bool('allow-absent'),
    requiresEmpty: flags.bool('if-empty'),
  };
}

function dataDirsOf(flags: Flags): Map<string, string> {
  const initialCluster = flags.text('initial-cluster');
  const names = initialCluster.split(',').map((pair) => pair.split('=')[0]?.trim() ?? '');
  const all = [...new Set(names)];
  const only = flags.text('member');
  if (only !== '' && !all.includes(only)) {
    throw new UsageError(`--member ${only} is not in --initial-cluster ${initialCluster}`);
  }
  const wanted = only === '' ? all : [only];
  const directory = flags.text('data-dir');
  return new Map(
    wanted.map((name) => [name, wanted.length === 1 ? directory : join(directory, name)]),
  );
}

function withPeerFiles(access: ClusterAccess, flags: Flags): ClusterAccess {
  const given = tlsPaths(flags, 'peer-');
  if (Object.keys(given).length === 0) return access;
  const client = access.tls?.client ?? {};
  const peer = { ...(access.tls?.peer ?? client), ...given };
  return { ...access, tls: { client, peer } };
}

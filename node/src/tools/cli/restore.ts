// `binnacle restore`: turns the command line into a request for recovery/restore.ts, and prints the
// outcome.
import { existsSync } from 'node:fs';
import { readKey, type Destination } from '../../operations/backup/index.ts';
import { REVISION_BUMP } from '../../foundation/base/index.ts';
import {
  restore,
  withPointOf,
  type Outcome,
  type RestorePoint,
} from '../../operations/recovery/index.ts';
import { archiveSource, sourceOwnerOf, timelineOf } from './backup/archive-flags.ts';
import { selectedKit } from './backup/cluster.ts';
import { CLUSTER_FLAGS, COMPRESSION, ENCRYPTION_FLAGS, choiceOf } from './backup/flags.ts';
import {
  PLAN,
  RESTORE_FROM,
  RESTORE_NAME,
  RESTORE_REVISION,
  RESTORE_TIME,
  RESTORE_UNVERIFIED,
  SAFEGUARD_FLAGS,
  SECONDARY,
  UNDO,
} from '../terminal/job-flags.ts';
import { rejectFlags } from '../terminal/arguments.ts';
import { boolFlag, intFlag, textFlag, type FlagSpec, type Flags } from '../terminal/flags.ts';
import { restoreDefaults } from './kubeadm/defaults.ts';
import { withSource } from './restore/source.ts';
import { POLICY_FLAGS, checkUndo, modeOf, targetOf } from './restore/target.ts';
import { printOutcome, terminalOperator } from './restore/terminal.ts';
import { YES } from '../terminal/confirmation.ts';
import { UsageError } from '../terminal/errors.ts';
import { soleCommand } from '../terminal/program.ts';
import { SELECTION_FLAGS, SOURCE_CLUSTER, TIMELINE } from '../terminal/point-flags.ts';

const DEFAULT_NAME = 'binnacle';

export const RESTORE_FLAGS: readonly FlagSpec[] = [
  RESTORE_FROM,
  textFlag(
    'destination',
    '',
    'With a file or a data directory in --from: where to save the safety backup. Defaults to the destination of the local cluster, or else ./safety-backups.',
  ),
  SECONDARY,
  boolFlag(
    'latest',
    'Restore the latest archived point or, without an archive, the newest intact backup. This is the default.',
  ),
  RESTORE_NAME,
  RESTORE_TIME,
  RESTORE_REVISION,
  UNDO,
  TIMELINE,
  SOURCE_CLUSTER,
  RESTORE_UNVERIFIED,
  ...SELECTION_FLAGS,
  ...POLICY_FLAGS,
  COMPRESSION,
  ...ENCRYPTION_FLAGS,
  intFlag(
    'bump-revision',
    String(REVISION_BUMP),
    'Amount by which to increase the revision. Earlier revisions are marked as compacted. 0 disables both.',
  ),
  boolFlag('in-place', 'Restore over the running cluster.'),
  YES,
  PLAN,
  boolFlag('if-empty', 'On Kubernetes, restore in place only if the cluster has no data.'),
  ...SAFEGUARD_FLAGS,
  textFlag('peer-cacert', '', 'Path to the CA bundle for the peer ports. Defaults to --cacert.'),
  textFlag(
    'peer-cert',
    '',
    'Path to the TLS certificate file for the peer ports. Defaults to --cert.',
  ),
  textFlag('peer-key', '', 'Path to the TLS key file for the peer ports.'),
  textFlag(
    'data-dir',
    '',
    'Restore into this data directory for a new cluster. With several members and no --member, each is written to DIR/NAME.',
  ),
  textFlag(
    'initial-cluster',
    'default=http://localhost:2380',
    'Members of the new cluster, as NAME=URL,….',
  ),
  textFlag('initial-cluster-token', 'etcd-cluster', 'Initial cluster token of the new cluster.'),
  textFlag('member', '', 'Restore only this member of the new cluster, directly into --data-dir.'),
];

export const RESTORE = soleCommand({
  name: 'restore',
  parameters: '[NAME]',
  summary: 'Restore a backup or a point in time: into a new cluster, in place, or by prefix',
  examples: [
    {
      caption: 'Show what restoring the latest point would change',
      line: 'binnacle restore --from /var/backups/binnacle --plan',
    },
    {
      caption: 'Restore over the running cluster',
      line: 'binnacle restore --from /var/backups/binnacle --in-place',
    },
    {
      caption: 'Return the whole cluster to a point in time',
      line: 'binnacle restore --from /var/backups/binnacle --time 2026-11-21T07:00:00Z --in-place',
    },
    { caption: 'Undo that restore', line: 'binnacle restore --from /var/backups/binnacle --undo' },
    {
      caption: 'Restore only some keys',
      line: 'binnacle restore --from /var/backups/binnacle --time 2026-11-21T07:00:00Z --prefix /config/',
    },
    {
      caption: 'Restore into the data directory of a new cluster',
      line: 'binnacle restore --from /var/backups/binnacle --data-dir /var/lib/binnacle',
    },
    {
      caption: 'Restore some keys from a snapshot file',
      line: 'binnacle restore --from snapshot.db --prefix /config/',
    },
  ],
  flags: RESTORE_FLAGS,
  globals: { flags: CLUSTER_FLAGS, environmentPrefix: 'ETCDCTL_', defaults: restoreDefaults },
  run: (args, flags) => runRestore(args, flags),
});

async function runRestore(args: readonly string[], flags: Flags): Promise<void> {
  const [name = ''] = args;
  const isPath = name.includes('/') || (!/^\d{8}T/.test(name) && existsSync(name));
  if (isPath && !flags.isGiven('from'))
    throw new UsageError(`${name} is a location, not the name of a backup; use --from ${name}`);
  const wanted = choiceOf(flags, 'revision', args);
  if (wanted.name !== undefined) rejectFlags(flags, ['timeline'], 'with a backup name');
  if (flags.bool('undo')) checkUndo(args, flags);
  const mode = modeOf(flags);
  const kit = await selectedKit(flags);
  const outcome = await withSource(
    args,
    flags,
    kit,
    async ({ settings, destination, ...chosen }) => {
      const key = await readKey(settings);
      const target = await targetOf(mode, flags, kit, settings);
      const owner = target.kind === 'new-cluster' ? settings.owner : target.access;
      const run = (at: Destination, point?: RestorePoint): Promise<Outcome> => {
        const name = point?.backup.name ?? chosen.name;
        const request = {
          source: archiveSource(at, key, flags.bool('allow-unverified')),
          choice: {
            ...wanted,
            ...(name && { name }),
            owner: sourceOwnerOf(flags),
            timeline: timelineOf(flags),
          },
          ...(point && { point }),
          owner,
          target,
          isPlanOnly: flags.bool('plan'),
        };
        return restore(request, terminalOperator(flags));
      };
      if (chosen.file === undefined) return run(destination);
      const { name = DEFAULT_NAME, namespace } = owner ?? {};
      const place = { destination, owner: { name, namespace } };
      return withPointOf(chosen.file, place, (point, at) => run(at, point));
    },
  );
  printOutcome(outcome);
  // A pod's log can reorder two streams, so this advice uses the same one as the outcome.
  if (outcome.kind === 'in-place' && kit?.secondaryBackup !== undefined)
    process.stdout.write(
      'Take a secondary backup now, because a recovery from an older one could repeat revisions: kubectl binnacle backup --secondary\n',
    );
}

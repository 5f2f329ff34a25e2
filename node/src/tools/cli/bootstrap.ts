// `binnacle bootstrap`: the process of Deployment R-bootstrap, which restores bootstrap.from or
// looks for a new cluster's backups, when the members request it. With --secondary, it is the
// process of R-bootstrap-secondary, which only looks for backups.
import { setTimeout as sleep } from 'node:timers/promises';
import { sourceEnvironment } from '../../operations/backup/destinations/credential-variables.ts';
import { earlierDataAt } from '../../operations/backup/earlier-data.ts';
import { kitDestination, kubernetesStatus } from '../../operations/backup/index.ts';
import { messageOf } from '../../foundation/base/index.ts';
import type {
  KitBackup,
  KitBootstrap,
  KitFile,
  SelectedKit,
} from '../../operations/cluster-config/index.ts';
import {
  KubernetesApi,
  RecordStore,
  awaitsRestore,
  scaleBootstrap,
  type BackupHold,
} from '../../operations/kubernetes/index.ts';
import { selectedKit } from './backup/cluster.ts';
import { SECONDARY } from '../terminal/job-flags.ts';
import { runRestore } from '../../operations/recovery/bootstrap-from/run-restore.ts';
import { bootstrapSource } from '../../operations/recovery/bootstrap-from/source.ts';
import { newCaAdvice } from '../../operations/recovery/index.ts';
import { UsageError } from '../terminal/errors.ts';
import { soleCommand } from '../terminal/program.ts';

const POLL_MS = 1_000;
const LONGEST_RETRY_MS = 30_000;
/**
 * On a new installation the members request the restore within this time, which saves starting a
 * second pod.
 */
const FIRST_REQUEST_MS = 60_000;

export const BOOTSTRAP = soleCommand({
  name: 'bootstrap',
  summary: 'Restore bootstrap.from, or look for backups, when a cluster on Kubernetes has no data',
  description: 'The chart and the Pulumi component run this in Deployment NAME-bootstrap.',
  examples: ['binnacle bootstrap'],
  flags: [
    {
      ...SECONDARY,
      usage: 'Look for backups at backup.secondary, in Deployment NAME-bootstrap-secondary.',
    },
  ],
  run: async (_, flags) => {
    const kit = await selectedKit(flags);
    if (kit === undefined)
      throw new UsageError(
        'binnacle bootstrap only runs in the pod that the kit creates: set bootstrap.from or backup.enabled in the chart values, the Pulumi component or cluster.yaml',
      );
    await serve(kit);
  },
});

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Runs until its pod is deleted. */
async function serve(kit: SelectedKit): Promise<void> {
  // Process 1 ignores signals that it does not handle. An interrupted restore is safe to repeat.
  process.on('SIGTERM', () => process.exit(0));
  const api = KubernetesApi.forJob();
  const records = new RecordStore(api, { namespace: kit.namespace, statefulSet: kit.name });
  const events = kubernetesStatus(kit, print, api);
  const { backup, isSecondary } = kit;
  const from = isSecondary ? undefined : kit.bootstrap;
  const checks = kit.bootstrap === undefined && backup !== null;
  const { unchecked } = checkOf(kit);
  let hasChecked = false;
  let pauseMs = POLL_MS;
  for (;;) {
    try {
      const record = await records.read();
      // The second pod's turn is about to come while the first destination is being checked.
      const expectsRequest = record === undefined || record.hold === 'unchecked';
      if (from && record !== undefined && awaitsRestore(record)) {
        await events.emitEvent('Bootstrapped', await restore(kit, from));
      } else if (checks && record?.hold === unchecked) {
        await checkBackups(kit, backup, records);
        hasChecked = true;
      } else if (checks && record?.hold === 'secondary-unchecked') {
        // Repeated, because that Deployment may be scaling itself down at the same moment.
        if (hasChecked) await scaleBootstrap(api, { ...kit, isSecondary: true }, 1);
        // An earlier pod may have had other settings, such as before the second became the first.
        else await replaceHold(records, 'secondary-unchecked', 'unchecked');
      } else if (!expectsRequest || performance.now() > FIRST_REQUEST_MS) {
        print('the members have no request; scaling to zero until they have one');
        await scaleBootstrap(api, kit, 0);
      }
      pauseMs = POLL_MS;
    } catch (error) {
      pauseMs = Math.min(2 * pauseMs, LONGEST_RETRY_MS);
      const message = from
        ? `failed to restore bootstrap.from: ${messageOf(error)}`
        : checkFailure(kit, error);
      print(`${message}; retrying in ${pauseMs / 1000} s`);
      await events.emitEvent('BootstrapFailed', message);
    }
    await sleep(pauseMs);
  }
}

/** The holds before and after this pod's check. */
function checkOf({ isSecondary, secondaryBackup }: SelectedKit) {
  if (isSecondary)
    return {
      unchecked: 'secondary-unchecked',
      found: 'secondary-backups',
      none: undefined,
    } as const;
  const none = secondaryBackup && 'secondary-unchecked';
  return { unchecked: 'unchecked', found: 'backups', none } as const;
}

async function checkBackups(
  kit: SelectedKit,
  backup: KitBackup,
  records: RecordStore,
): Promise<void> {
  const data = await earlierDataAt(kitDestination(backup), kit);
  print(
    data
      ? `${data}, so the cluster will not start empty`
      : `${settingOf(kit)} has no earlier backups`,
  );
  const { unchecked, found, none } = checkOf(kit);
  await replaceHold(records, unchecked, data === undefined ? none : found);
}

async function replaceHold(
  records: RecordStore,
  seen: BackupHold,
  hold: BackupHold | undefined,
): Promise<void> {
  await records.update((newest) => (newest.hold === seen ? { ...newest, hold } : undefined));
}

const settingOf = ({ isSecondary }: SelectedKit): string =>
  isSecondary ? 'backup.secondary.destination' : 'backup.destination';

/** kubernetes/pod-problems.ts finds the pod that failed by the start of this text. */
function checkFailure(kit: SelectedKit, error: unknown): string {
  const ifLost =
    kit.secondaryBackup && !kit.isSecondary
      ? 'If it is lost, run `kubectl binnacle restore --secondary`. '
      : '';
  return `failed to check ${settingOf(kit)} for earlier backups: ${messageOf(error)}. ${ifLost}To start empty without the check, set backup.startEmpty`;
}

/** @returns what was restored, for the Event */
async function restore(kit: KitFile, from: KitBootstrap): Promise<string> {
  const { backup } = kit;
  const { flags, override } = await bootstrapSource({
    from: { ...from, url: kitDestination(from), keyFile: from.encryptionKeyFile },
    owner: kit,
    own: backup ? { url: kitDestination(backup), keyFile: backup.encryptionKeyFile } : undefined,
  });
  if (override !== undefined) print(override);
  let result = 'restored bootstrap.from';
  await runRestore({
    command: [process.execPath, ...process.execArgv, process.argv[1] ?? ''],
    flags: ['--in-place', '--if-empty', `--yes=${kit.name}`, ...flags],
    environment: override === undefined ? sourceEnvironment(process.env) : process.env,
    onLine(line) {
      print(line);
      if (line.startsWith('Restored ')) result = line;
    },
  });
  return [result, override, newCaAdvice(kit)].filter((part) => part !== undefined).join('. ');
}

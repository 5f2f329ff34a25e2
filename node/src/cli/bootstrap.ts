// `binnacle bootstrap`: the process of Deployment R-bootstrap, which restores bootstrap.from or
// looks for a new cluster's backups, when the members request it.
import { setTimeout as sleep } from 'node:timers/promises';
import { sourceEnvironment } from '../backup/destinations/credential-variables.ts';
import { earlierDataAt } from '../backup/earlier-data.ts';
import { kitDestination, kubernetesStatus } from '../backup/index.ts';
import { messageOf } from '../base/index.ts';
import {
  KubernetesApi,
  RecordStore,
  awaitsRestore,
  scaleBootstrap,
  type KitBackup,
  type KitBootstrap,
  type KitFile,
} from '../kubernetes/index.ts';
import { kitFile } from './backup/cluster.ts';
import { runRestore } from '../recovery/bootstrap-from/run-restore.ts';
import { bootstrapSource } from '../recovery/bootstrap-from/source.ts';
import { newCaAdvice } from '../recovery/in-place/new-ca.ts';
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
  run: async () => {
    const kit = await kitFile();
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
async function serve(kit: KitFile): Promise<void> {
  // Process 1 ignores signals that it does not handle. An interrupted restore is safe to repeat.
  process.on('SIGTERM', () => process.exit(0));
  const api = KubernetesApi.forJob();
  const records = new RecordStore(api, { namespace: kit.namespace, statefulSet: kit.name });
  const events = kubernetesStatus(kit, print, api);
  const { bootstrap: from, backup } = kit;
  const task = from ? 'restore bootstrap.from' : 'check backup.destination for earlier backups';
  let pauseMs = POLL_MS;
  for (;;) {
    try {
      const record = await records.read();
      if (from && record !== undefined && awaitsRestore(record)) {
        await events.emitEvent('Bootstrapped', await restore(kit, from));
      } else if (!from && backup && record?.hold === 'unchecked') {
        await checkBackups(kit, backup, records);
      } else if (record !== undefined || performance.now() > FIRST_REQUEST_MS) {
        print('the members have no request; scaling to zero until they have one');
        await scaleBootstrap(api, kit, 0);
      }
      pauseMs = POLL_MS;
    } catch (error) {
      pauseMs = Math.min(2 * pauseMs, LONGEST_RETRY_MS);
      const message = `failed to ${task}: ${messageOf(error)}`;
      print(`${message}; retrying in ${pauseMs / 1000} s`);
      await events.emitEvent('BootstrapFailed', message);
    }
    await sleep(pauseMs);
  }
}

async function checkBackups(kit: KitFile, backup: KitBackup, records: RecordStore): Promise<void> {
  const found = await earlierDataAt(kitDestination(backup), kit);
  print(found ? `${found}, so the cluster will not start empty` : 'there are no earlier backups');
  const hold = found === undefined ? undefined : 'backups';
  await records.update((newest) => (newest.hold === 'unchecked' ? { ...newest, hold } : undefined));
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

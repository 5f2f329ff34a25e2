// `binnacle bootstrap`: the process of Deployment R-bootstrap, which restores bootstrap.from when
// the members request it.
import { setTimeout as sleep } from 'node:timers/promises';
import { sourceEnvironment } from '../backup/destinations/credential-variables.ts';
import { kitDestination, kubernetesStatus } from '../backup/index.ts';
import { messageOf } from '../base/index.ts';
import {
  KubernetesApi,
  RecordStore,
  awaitsRestore,
  scaleBootstrap,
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
  summary: 'Restore bootstrap.from when a cluster on Kubernetes has no data',
  description: 'The chart and the Pulumi component run this in Deployment NAME-bootstrap.',
  examples: ['binnacle bootstrap'],
  run: async () => {
    const kit = await kitFile();
    if (kit?.bootstrap === undefined)
      throw new UsageError(
        'binnacle bootstrap only runs in the pod that the kit creates: set bootstrap.from in the chart values, the Pulumi component or cluster.yaml',
      );
    await serve(kit, kit.bootstrap);
  },
});

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Runs until its pod is deleted. */
async function serve(kit: KitFile, from: KitBootstrap): Promise<void> {
  // Process 1 ignores signals that it does not handle. An interrupted restore is safe to repeat.
  process.on('SIGTERM', () => process.exit(0));
  const api = KubernetesApi.forJob();
  const records = new RecordStore(api, { namespace: kit.namespace, statefulSet: kit.name });
  const events = kubernetesStatus(kit, print, api);
  let pauseMs = POLL_MS;
  for (;;) {
    try {
      const record = await records.read();
      if (record !== undefined && awaitsRestore(record)) {
        await events.emitEvent('Bootstrapped', await restore(kit, from));
      } else if (record !== undefined || performance.now() > FIRST_REQUEST_MS) {
        print('the members have not requested a restore; scaling to zero until they do');
        await scaleBootstrap(api, kit, 0);
      }
      pauseMs = POLL_MS;
    } catch (error) {
      pauseMs = Math.min(2 * pauseMs, LONGEST_RETRY_MS);
      const message = `failed to restore bootstrap.from: ${messageOf(error)}`;
      print(`${message}; retrying in ${pauseMs / 1000} s`);
      await events.emitEvent('BootstrapFailed', message);
    }
    await sleep(pauseMs);
  }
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

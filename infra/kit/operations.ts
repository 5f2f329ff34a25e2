// `status`, `backup` and `restore` for `npm run kit` on Kubernetes.
import { Problem } from '../../node/src/terminal/problem.ts';
import { clusterObjects } from '../objects/index.ts';
import { namesOf } from '../objects/names.ts';
import type { Arguments } from './arguments.ts';
import {
  makeBackupOf,
  restoreOf,
  runTask,
  showStatusOf,
  type Target,
} from '../../node/src/kubectl/cluster-operations.ts';
import { settingsFile } from './deployment.ts';
import { Kubectl, isInstalled } from '../../node/src/kubectl/kubectl.ts';
import { kitCommand } from './next.ts';
import type { Screen } from '../../node/src/kubectl/screen.ts';
import type { Settings } from './settings.ts';

function connect(args: Arguments): { settings: Settings; target: Target } {
  if (!isInstalled('kubectl'))
    throw new Problem('kubectl is not on PATH; see kubernetes.io/docs/tasks/tools to install it');
  const settings = settingsFile(args).read();
  const isKind = args.target === 'kind' && settings.context === '';
  const context = isKind ? `kind-${settings.build.kindCluster}` : settings.context;
  const { config, namespace } = settings;
  const { serverTls } = namesOf({ config, namespace, managedBy: 'Pulumi' });
  const kubectl = new Kubectl(context, namespace);
  const toType = (command: string): string => kitCommand(args, command);
  return { settings, target: { name: config.name, kubectl, serverTls, commandLine: toType } };
}

/** @returns the exit code, which is 1 if members are missing */
export function showStatus(args: Arguments, screen: Screen): Promise<number> {
  return showStatusOf(connect(args).target, screen);
}

/** @returns the exit code */
export async function makeBackup(args: Arguments, screen: Screen): Promise<number> {
  const { settings, target } = connect(args);
  requireBackups(settings);
  const { task, isPlanOnly } = args;
  const what = task === undefined ? 'take a backup' : `run \`binnacle ${task.args.join(' ')}\``;
  if (isPlanOnly) screen.line(`This would ${what} with a Job from CronJob ${target.name}-backup.`);
  else if (task === undefined) return makeBackupOf(target, screen);
  else await runTask(target, task, screen);
  return 0;
}

/** @returns the exit code */
export async function restore(args: Arguments, screen: Screen): Promise<number> {
  const { settings, target } = connect(args);
  requireBackups(settings);
  return restoreOf(target, args, screen);
}

function requireBackups({ config, namespace }: Settings): void {
  const hasBackups = clusterObjects(config, { namespace, managedBy: 'Pulumi' }).some(
    ({ kind, metadata }) => kind === 'CronJob' && metadata.name === `${config.name}-backup`,
  );
  if (!hasBackups)
    throw new Problem(
      'Backups are disabled. Set backup.enabled in the configuration, then run `up`.',
    );
}

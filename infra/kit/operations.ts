// `status`, `backup` and `restore` for `npm run kit` on Kubernetes.
import { Problem } from '../../node/src/terminal/problem.ts';
import { namesOf } from '../objects/names.ts';
import type { Arguments } from './arguments.ts';
import {
  makeBackupOf,
  restoreOf,
  runTask,
  showStatusOf,
  type Target,
} from '../../node/src/kubectl/cluster-operations.ts';
import { settingsFile, setupOf } from './deployment.ts';
import { isInstalled } from '../../node/src/kubectl/kubectl.ts';
import { cronJobOf } from '../../node/src/kubectl/task.ts';
import { kitCommand } from './next.ts';
import type { Screen } from '../../node/src/kubectl/screen.ts';
import { kubectlOf, requirePlace } from './place.ts';

/** @returns the exit code */
export async function operate(args: Arguments, screen: Screen): Promise<number> {
  const settings = settingsFile(args).read();
  if (!isInstalled('kubectl'))
    throw new Problem('kubectl is not on PATH; see kubernetes.io/docs/tasks/tools to install it');
  await requirePlace(args, settings, screen);
  const target: Target = {
    name: settings.config.name,
    kubectl: kubectlOf(args, settings),
    serverTls: namesOf(setupOf(settings)).serverTls,
    commandLine: (command) => kitCommand(args, command),
  };
  if (args.command === 'status') return showStatusOf(target, screen);
  if (!settings.config.backup.enabled)
    throw new Problem(
      'Backups are disabled. Set backup.enabled in the configuration, then run `up`.',
    );
  if (args.command === 'restore') return restoreOf(target, args, screen);
  const { task, isPlanOnly } = args;
  const what = task === undefined ? 'take a backup' : `run \`binnacle ${task.args.join(' ')}\``;
  const cronJob = `${target.name}-${cronJobOf(task ?? { args: args.options })}`;
  if (isPlanOnly) screen.line(`This would ${what} with a Job from CronJob ${cronJob}.`);
  else if (task === undefined) return makeBackupOf(target, screen, args.options);
  else await runTask(target, task, screen);
  return 0;
}

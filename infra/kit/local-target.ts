// The `local` target: maps the kit's commands to `binnacle up`, `backup` and `restore`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { serviceOf } from '../../node/src/backup/destinations/urls.ts';
import type { BackupLocation } from '../../node/src/recovery/bootstrap-from/source.ts';
import { clusterSchema, type ClusterConfig } from '../../node/src/cluster-config/index.ts';
import {
  keyFlags,
  ownLocation,
  unusedBackupSettings,
} from '../../node/src/local/backup-location.ts';
import { CONFIG_NAME, parseLocalConfig } from '../../node/src/local/config-watch.ts';
import { Paths, SERVER } from '../../node/src/local/paths.ts';
import { Problem } from '../../node/src/terminal/problem.ts';
import type { Arguments } from './arguments.ts';
import { SettingsFile } from './settings.ts';
import type { Screen } from '../../node/src/kubectl/screen.ts';

/** @returns the exit code */
export async function runLocally(args: Arguments, screen: Screen): Promise<number> {
  if (args.config !== undefined)
    throw new Problem(
      `--config applies only to the kind and kubernetes targets; a local cluster uses ./${CONFIG_NAME}`,
    );
  if (args.options.includes('--secondary'))
    throw new Problem(
      '--secondary applies only to the kind and kubernetes targets; a local cluster has one backup destination',
    );
  switch (args.command) {
    case 'up':
      return binnacle(args, ['up', '--detach'], screen);
    case 'status':
      return binnacle(args, ['up', '--status'], screen);
    case 'down':
      return binnacle(args, ['up', '--stop'], screen);
    case 'scale':
      return edit(args, screen, 'members', configHere().members, args.members);
    case 'rotate': {
      const { tls } = configHere();
      const key = args.isLeafOnly ? 'certificateGeneration' : 'caGeneration';
      if (tls.mode === 'plain')
        throw new Problem('There is no certificate to rotate: tls.mode is plain.');
      return edit(args, screen, `tls.${key}`, tls[key], tls[key] + 1);
    }
    case 'backup':
      return binnacle(args, backupLine(args), screen);
    case 'restore': {
      const own = backupsHere();
      const how = args.isPlanOnly
        ? ['--plan']
        : ['--in-place', ...(args.isConfirmed ? [`--yes=${configHere().name}`] : [])];
      return binnacle(
        { ...args, isPlanOnly: false },
        ['restore', '--from', own.url, ...keyFlags(own), ...how, ...args.choice, ...args.options],
        screen,
      );
    }
  }
}

function backupLine({ task }: Arguments): string[] {
  const own = backupsHere();
  if (task !== undefined) return [...task.args, own.url, ...keyFlags(own)];
  const statusDirectory = serviceOf(own.url) === undefined ? own.url : '.binnacle';
  return [
    'backup',
    'run',
    own.url,
    '--status-file',
    `${statusDirectory}/status.json`,
    ...keyFlags(own),
  ];
}

function backupsHere(): BackupLocation {
  const paths = new Paths('.');
  const config = configHere();
  for (const note of unusedBackupSettings(paths, config))
    process.stderr.write(`Warning: ${note}.\n`);
  return ownLocation(paths, config);
}

/** Validated as `binnacle up` does: the rules for pods do not apply. */
function configHere(): ClusterConfig {
  return existsSync(CONFIG_NAME) ? parseLocalConfig(fileHere().text) : clusterSchema.parse({});
}

function edit(args: Arguments, screen: Screen, key: string, before: number, after: number): number {
  const file = fileHere();
  file.set(key, after);
  parseLocalConfig(file.text);
  screen.line(`${CONFIG_NAME}  ${key}: ${before} → ${after}`);
  if (args.isPlanOnly) return 0;
  file.save();
  screen.line('A running cluster applies the change immediately. Next: npm run kit -- status');
  return 0;
}

function fileHere(): SettingsFile {
  if (!existsSync(CONFIG_NAME))
    throw new Problem(
      `${CONFIG_NAME} not found in this directory. Run \`npm run kit -- up\` to create it.`,
    );
  return new SettingsFile(CONFIG_NAME);
}

async function binnacle(
  { isPlanOnly }: Arguments,
  argv: readonly string[],
  screen: Screen,
): Promise<number> {
  if (isPlanOnly) {
    screen.line(`This would run: binnacle ${argv.join(' ')}`);
    return 0;
  }
  const child = spawn(SERVER, argv, { stdio: 'inherit' });
  await once(child, 'close');
  return child.exitCode ?? 1;
}

// The commands that the image leaves out: `up`, `status`, `stop` and `env`, which manage the
// cluster in the current directory, and `kubectl` and `static-pods`.
import { messageOf, printableLines } from '../../foundation/base/index.ts';
import { rejectFlags } from '../terminal/arguments.ts';
import type { Command, Program } from '../terminal/commands.ts';
import { boolFlag, textFlag, type Flags } from '../terminal/flags.ts';
import { ConfigFileError } from '../../operations/cluster-config/file.ts';
import { STATIC_PODS } from './kubeadm/static-pods/command.ts';
import {
  Paths,
  ownLocation,
  parseLocalConfig,
  printEnvironment,
  readConfigStatus,
  runCluster,
  showStatus,
  startDetached,
  stopCluster,
  supervise,
  unusedBackupSettings,
} from '../local/index.ts';
import { Problem } from '../terminal/problem.ts';
import { readTextFile } from '../../foundation/platform/user-files.ts';
import type { Finding } from '../status/index.ts';

const JSON_FLAG = boolFlag(
  'json',
  'Print the endpoints, certificate files, members and the state of cluster.yaml as JSON.',
);

/** Exit codes: 0 on success, 1 on failure or if the cluster is not running, 2 for a usage error. */
export const LOCAL: Program = {
  name: 'binnacle',
  summary: 'Run a cluster on this machine.',
  flags: [],
  usageExitCode: 2,
  commands: [
    {
      name: 'up',
      summary: 'Start the local cluster described by ./cluster.yaml',
      description:
        'Creates cluster.yaml if it does not exist. State is stored in ./.binnacle: data in members/, certificates in pki/ and logs in logs/.\n' +
        'With npm: npm start [-- --detach], npm run status [-- --json], npm stop.',
      examples: ['binnacle up', { caption: 'Run in the background', line: 'binnacle up --detach' }],
      flags: [
        boolFlag('detach', 'Run in the background, and return once the cluster is ready.'),
        boolFlag('status', 'Show the status, like `binnacle status`.'),
        JSON_FLAG,
        boolFlag('stop', 'Stop the cluster, like `binnacle stop`.'),
        { ...boolFlag('supervise', 'Run as the background process of --detach.'), isHidden: true },
      ],
      survivesClosedOutput: true,
      run: here(up),
    },
    {
      name: 'status',
      summary: "Show the local cluster's members and how to connect",
      description: 'Exits with status 1 if the cluster is not running.',
      examples: ['binnacle status', 'binnacle status --json'],
      flags: [JSON_FLAG],
      run: here(status),
    },
    {
      name: 'env',
      summary: 'Print environment variables that connect etcdctl to the local cluster',
      examples: [
        'eval "$(binnacle env)"',
        'binnacle env --shell fish | source',
        'binnacle env --client shop',
      ],
      flags: [
        textFlag(
          'client',
          '',
          "Print the settings of a client that cluster.yaml declares, instead of root's.",
        ),
        {
          ...textFlag('shell', 'sh', 'Shell syntax to print: sh, bash, zsh or fish.'),
          choices: ['sh', 'bash', 'zsh', 'fish'],
        },
      ],
      run: here(async (...given) => printEnvironment(...given)),
    },
    {
      name: 'kubectl',
      summary: 'Operate a cluster on Kubernetes, like `kubectl binnacle`',
      examples: ['binnacle kubectl status -n db'],
      isPassThrough: true,
      delegate: async () => (await import('./kubectl-plugin.ts')).programFor(() => ''),
      run: async (argv) => (await import('./kubectl-plugin.ts')).runPlugin(argv),
    },
    STATIC_PODS,
    {
      name: 'stop',
      summary: 'Stop the local cluster and keep its data',
      examples: ['binnacle stop'],
      run: here(stopCluster),
    },
  ],
};

/** For `backup` and `restore`. */
export async function localBackups(directory: string) {
  const paths = new Paths(directory);
  const config = parseLocalConfig(await readTextFile(paths.configFile, 'configuration'));
  const notes = unusedBackupSettings(paths, config);
  return {
    ...ownLocation(paths, config),
    backup: config.backup,
    stateDirectory: paths.root,
    notes,
  };
}

/** For `doctor`. */
export async function localFindings(directory: string): Promise<Finding[]> {
  const found = await readConfigStatus(new Paths(directory));
  if (found?.state !== 'rejected') return [];
  const what = `the last edit of cluster.yaml was rejected: ${found.details.join('; ')}`;
  return [{ severity: 'warning', what, advice: 'correct the file, or the next start will fail' }];
}

async function up(paths: Paths, flags: Flags): Promise<void> {
  const [action, ...others] = ['stop', 'status', 'detach'].filter((name) => flags.bool(name));
  rejectFlags(flags, others, `with --${action}`);
  if (flags.bool('stop')) return stopCluster(paths);
  if (flags.bool('status')) return status(paths, flags);
  if (flags.bool('detach')) return startDetached(paths);
  await (flags.bool('supervise') ? supervise(paths) : runCluster(paths, { detached: false }));
  // Exit explicitly, because a request to a stopped member may still be pending.
  process.exit();
}

async function status(paths: Paths, flags: Flags): Promise<void> {
  process.exitCode = (await showStatus(paths, flags.bool('json'))) ? 0 : 1;
}

/** Runs a command in the current directory. User errors are printed without a stack trace. */
function here(run: (paths: Paths, flags: Flags) => Promise<void>): Command['run'] {
  return async (_, flags) => {
    try {
      await run(new Paths(process.cwd()), flags);
    } catch (error) {
      const stack = error instanceof Error && !isUserError(error) ? error.stack : undefined;
      process.stderr.write(`binnacle: ${printableLines(stack ?? messageOf(error))}\n`);
      process.exitCode = 1;
    }
  };
}

/** Errors that the user can fix, including file system errors, which name the path. */
function isUserError(error: unknown): boolean {
  const isOfFiles = error instanceof Error && 'syscall' in error && 'path' in error;
  return isOfFiles || error instanceof Problem || error instanceof ConfigFileError;
}

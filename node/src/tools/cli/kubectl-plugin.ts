// `kubectl binnacle`: operates on the cluster in the current context and namespace. It needs no
// local configuration.
import { FlagError, parseCommandLine, shellWord } from '../../foundation/base/index.ts';
import { runProgram } from '../terminal/commands.ts';
import { UsageError, reportFailure } from '../terminal/errors.ts';
import { boolFlag, intFlag, textFlag, type FlagSpec } from '../terminal/flags.ts';
import { Problem } from '../terminal/problem.ts';
import { showStatusOf, type Target } from '../kubectl/cluster-operations.ts';
import { Kubectl, isInstalled, terminal, type PrintedSet } from '../kubectl/index.ts';
import { runDoctor } from '../kubectl/doctor.ts';
import { jobCommands } from '../kubectl/job-commands.ts';
import { FROM, SOURCE_FLAGS, openCommands, showSource } from '../kubectl/open-commands.ts';
import { POINT_NAMES } from '../terminal/point-flags.ts';
import { requireSession } from '../kubectl/session/session.ts';
import { takeoverCommand } from '../takeover/index.ts';
import type { Command, Program } from '../terminal/program.ts';

/** Accepted anywhere on the command line, as in kubectl. */
const PLACE: readonly FlagSpec[] = [
  {
    ...textFlag(
      'namespace',
      '',
      'Namespace of the cluster. Defaults to the namespace of the current context.',
    ),
    short: 'n',
  },
  textFlag(
    'context',
    '',
    'Name of the kubeconfig context to use. Defaults to the current context.',
  ),
  textFlag('kubeconfig', '', 'Path to the kubeconfig file.'),
  textFlag('cluster-name', '', 'Name of the cluster, if the namespace contains several.'),
];

/** Sets the exit code, passing through that of the command that it runs. */
export async function runPlugin(argv: readonly string[]): Promise<void> {
  try {
    const { values, words } = parseCommandLine(argv, PLACE, 'partial');
    await runProgram(
      programFor((name) => values.get(name) ?? ''),
      words,
    );
  } catch (error) {
    if (!(error instanceof FlagError)) throw error;
    reportFailure(new UsageError(error.message));
  }
}

/** @param given returns the value of a flag in PLACE, or '' */
export function programFor(given: (flag: string) => string): Program {
  const find = (): Promise<Target> => findCluster(given);
  const connected = (name: string, summary: string, example: string): Command => ({
    name,
    summary,
    description: `Runs \`binnacle ${name}\` on this machine, connected to the cluster, and accepts the same arguments.`,
    examples: [example],
    isPassThrough: true,
    run: async (args) => {
      await using session = await requireSession(await find(), name === 'recover');
      process.exitCode = await session.attach([name, ...args]);
    },
  });
  return {
    name: 'kubectl binnacle',
    summary: 'Operate a Binnacle cluster on Kubernetes.',
    flags: PLACE,
    commands: [
      {
        name: 'status',
        summary: 'Show the status of members, certificates and backups',
        examples: ['kubectl binnacle status -n db'],
        run: async () => {
          process.exitCode = await showStatusOf(await find(), terminal);
        },
      },
      {
        name: 'doctor',
        summary: 'Diagnose problems and suggest fixes',
        description: 'Also checks the pods. Accepts the flags of `binnacle doctor`.',
        examples: ['kubectl binnacle doctor -n db'],
        isPassThrough: true,
        run: async (args) => {
          process.exitCode = await runDoctor(await find(), args, terminal);
        },
      },
      connected(
        'top',
        'Show the largest key prefixes and the busiest clients',
        'kubectl binnacle top -n db',
      ),
      ...jobCommands(find, terminal),
      ...openCommands(find),
      connected(
        'recover',
        'Recover from a permanent loss of quorum',
        'kubectl binnacle recover -n db',
      ),
      consoleCommand(find),
      takeoverCommand(() => connect(given), terminal),
      connected(
        'ctl',
        'Run an etcdctl-compatible command',
        'kubectl binnacle ctl -n db put greeting hello',
      ),
    ],
  };
}

function consoleCommand(find: () => Promise<Target>): Command {
  return {
    name: 'console',
    summary: 'Open the web console for keys, space usage, live changes, leases and health',
    description: 'The console runs on this machine, and listens only on 127.0.0.1.',
    examples: ['kubectl binnacle console -n db --port 8080'],
    flags: [
      boolFlag('write', 'Allow changes to keys and leases. The console is read-only otherwise.'),
      intFlag('port', '0', 'Local port to listen on. 0 picks a free port.'),
      FROM,
      ...SOURCE_FLAGS,
    ],
    run: async (_, flags) => {
      const own = [`--port=${flags.number('port')}`, `--write=${flags.bool('write')}`];
      if ([FROM.name, ...POINT_NAMES].some((name) => flags.isGiven(name))) {
        const given = flags.isGiven(FROM.name) ? flags.text(FROM.name) : undefined;
        return showSource(find, given, flags, (source) => ['console', `--from=${source}`, ...own]);
      }
      await using session = await requireSession(await find());
      process.exitCode = await session.attach(['console', session.backupStatusFlag, ...own]);
    },
  };
}

async function connect(given: (flag: string) => string): Promise<Kubectl> {
  if (!isInstalled('kubectl'))
    throw new Problem('kubectl is not on PATH; see kubernetes.io/docs/tasks/tools to install it');
  const context = given('context');
  const kubeconfig = given('kubeconfig');
  const namespace = given('namespace') || (await namespaceOf(context, kubeconfig));
  return new Kubectl(context, namespace, kubeconfig);
}

/** @throws Problem if there is no cluster, or there are several and none was selected */
async function findCluster(given: (flag: string) => string): Promise<Target> {
  const kubectl = await connect(given);
  const { namespace } = kubectl;
  const sets = await kubectl.list<PrintedSet>('statefulsets', 'app.kubernetes.io/name=binnacle');
  const names = sets.map(({ metadata }) => metadata.name);
  const wanted = given('cluster-name');
  const [name, ...others] = names.filter((one) => wanted === '' || one === wanted);
  if (name === undefined) {
    const which = wanted === '' ? 'Binnacle cluster' : `cluster ${wanted}`;
    const there =
      names.length === 0 ? 'select another namespace with -n' : `found ${names.join(', ')}`;
    throw new Problem(`There is no ${which} in namespace ${namespace}: ${there}`);
  }
  if (others.length > 0)
    throw new Problem(
      `Namespace ${namespace} has several clusters: ${names.join(', ')}. Choose one with --cluster-name`,
    );
  const flags = kubectl
    .line(wanted === '' ? [] : ['--cluster-name', wanted])
    .map(shellWord)
    .join(' ');
  return { name, kubectl, commandLine: (command) => `kubectl binnacle ${command} ${flags}` };
}

async function namespaceOf(context: string, kubeconfig: string): Promise<string> {
  const view = ['config', 'view', '--minify', '-o', 'jsonpath={..namespace}'];
  const { code, stdout, stderr } = await new Kubectl(context, '', kubeconfig).try(view);
  if (code !== 0) throw new Problem(`kubectl config view: ${stderr.trim()}`);
  return stdout.trim() || 'default';
}

// The entry point of the image that succeeds Bitnami's. It runs the member, or any other command.
import { existsSync, lchownSync, mkdirSync, readdirSync } from 'node:fs';
import { basename, delimiter, dirname, join, resolve } from 'node:path';
import { messageOf, printableLines } from '../../../foundation/base/index.ts';
import { showAsProgram } from '../../../foundation/platform/process/identity.ts';
import { useBlockingOutput } from '../../../foundation/platform/process/output.ts';
import { handleSignals } from '../../../foundation/platform/process/signals.ts';
import { collectFlags } from '../../../store/server-flags/index.ts';
import { runServer } from '../server-command.ts';
import {
  forMember,
  requireAuthenticationChoice,
  resolveEnvironment,
  type Environment,
} from './environment.ts';

const RUN_SCRIPT = '/opt/bitnami/scripts/etcd/run.sh';
const USER = 1001;

export async function runEntrypoint(argv: readonly string[]): Promise<void> {
  handleSignals();
  useBlockingOutput();
  try {
    await run(argv[0] === undefined || argv[0].startsWith('-') ? [RUN_SCRIPT, ...argv] : argv);
  } catch (error) {
    process.stderr.write(`binnacle: ${printableLines(messageOf(error))}\n`);
    process.exit(1);
  }
}

async function run([command = '', ...args]: readonly string[]): Promise<void> {
  const isEtcd = basename(command) === 'etcd';
  if (!isEtcd && command !== RUN_SCRIPT) return replaceProcess(command, args, process.env);
  const environment = resolveEnvironment(process.env);
  // Bitnami's image does not check this either if the command is `etcd`.
  if (!isEtcd) requireAuthenticationChoice(environment);
  if (process.getuid?.() === 0) {
    becomeUser(args, environment);
    const again = [...process.execArgv, ...process.argv.slice(1)];
    return replaceProcess(process.execPath, again, environment);
  }
  process.env['BINNACLE_CALLED_AS'] = 'etcd';
  showAsProgram();
  await runServer(args, forMember(environment));
}

/** Files that the member wrote as root could not be opened by a later container. */
function becomeUser(argv: readonly string[], environment: Environment): void {
  const flags = collectFlags({ argv, environment });
  for (const path of [flags.get('data-dir') || environment['ETCD_DATA_DIR'], flags.get('wal-dir')])
    if (path) prepareDirectory(resolve(path));
  process.setgroups?.([]);
  process.setuid?.(USER);
}

/** The user also gets the parents that this creates, because the member renames directories. */
function prepareDirectory(path: string): void {
  // Parents must be open to the user even if this is interrupted before they change their owner.
  const umask = process.umask(0o022);
  const firstCreated = mkdirSync(dirname(path), { recursive: true });
  process.umask(umask);
  mkdirSync(path, { recursive: true, mode: 0o700 });
  changeOwner(firstCreated ?? path);
}

/** Does not follow symbolic links. */
function changeOwner(directory: string): void {
  lchownSync(directory, USER, 0);
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) changeOwner(path);
    else lchownSync(path, USER, 0);
  }
}

function replaceProcess(command: string, args: readonly string[], environment: Environment): void {
  const inPath = (environment['PATH'] ?? '').split(delimiter).map((each) => join(each, command));
  const path = (command.includes('/') ? [command] : inPath).find((each) => existsSync(each));
  if (path === undefined)
    throw new Error(`${command}: no such command. The image has Bash, etcd, etcdctl and etcdutl`);
  process.execve?.(path, [command, ...args], { ...environment });
}

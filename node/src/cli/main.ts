// The `binnacle` entry point. With only flags, it runs the server as `etcd` does. With a command,
// it runs a program from programs.ts. Started by the name of one of etcd's tools, it is that tool.
import { reportFailure } from '../terminal/errors.ts';
import { hasEtcdName, showAsProgram, startedAs } from '../platform/process/identity.ts';
import { requireText, restoreArguments } from '../platform/process/invocation.ts';
import { useBlockingOutput } from '../platform/process/output.ts';
import { handleSignals } from '../platform/process/signals.ts';

handleSignals();
orExit(restoreArguments);
showAsProgram();

const name = startedAs();
const argv = process.argv.slice(2);
const [word, ...rest] = [...(name.endsWith('kubectl-binnacle') ? ['kubectl'] : []), ...argv];
const isServer = hasEtcdName() ? name === 'etcd' : word === undefined || word.startsWith('-');
// Otherwise a pipe's output piles up in memory. A lease must be renewed even if nobody reads the
// confirmations.
const isTool = hasEtcdName() || word === 'ctl';
if (isServer || (isTool && !argv.includes('keep-alive'))) useBlockingOutput();

if (isServer) {
  orExit(() => requireText(argv));
  await (await import('./server-command.ts')).runServer(argv);
} else {
  await runCommand(word ?? '');
  exit();
}

async function runCommand(first: string): Promise<void> {
  if (
    hasEtcdName() &&
    argv.includes('completion') &&
    (await (await import('./util-command.ts')).runCompletion(argv))
  )
    return;
  if (name === 'etcdctl' && mayWorkOnFiles())
    return (await import('./util-command.ts')).runFormerCtl(argv, name);
  if (name === 'etcdctl') return (await import('./ctl-command.ts')).runCtl(argv, name);
  if (name === 'etcdutl') return (await import('./util-command.ts')).runUtil(argv, name);
  if (first === 'ctl') return (await import('./ctl-command.ts')).runCtl(rest);
  return (await import('./dispatch.ts')).dispatch(first, rest);
}

function orExit(step: () => void): void {
  try {
    step();
  } catch (error) {
    reportFailure(error);
    process.exit();
  }
}

/** Decided without parsing, so that probes do not load the storage code. */
function mayWorkOnFiles(): boolean {
  if (argv.includes('defrag')) return argv.some((one) => one.startsWith('--data-dir'));
  return argv.includes('snapshot') && (argv.includes('restore') || argv.includes('status'));
}

/**
 * Exits explicitly, because a pending connection to an unresponsive host would keep the process
 * alive for minutes. Output errors have their own exit path.
 */
function exit(): void {
  process.stdout.write('', (error) => {
    if (!error) process.exit();
  });
}

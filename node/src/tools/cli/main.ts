// The `binnacle` entry point. With only flags, it runs the server as `etcd` does. With a command,
// it runs a program from programs.ts. Started by the name of one of etcd's tools, it is that tool.
import { hasEtcdName, startedAs } from '../../foundation/platform/process/identity.ts';
import { requireText } from '../../foundation/platform/process/invocation.ts';
import { useBlockingOutput } from '../../foundation/platform/process/output.ts';
import { endWithOwner } from '../../foundation/platform/process/owner.ts';
import { blockOutputOfTool, exit, orExit, prepareProcess } from './lifecycle.ts';

prepareProcess();

const name = startedAs();
const argv = process.argv.slice(2);
const [word, ...rest] = [...(name.endsWith('kubectl-binnacle') ? ['kubectl'] : []), ...argv];
const isServer = hasEtcdName() ? name === 'etcd' : word === undefined || word.startsWith('-');

if (isServer) {
  useBlockingOutput();
  endWithOwner();
  orExit(() => requireText(argv));
  await (await import('./server-command.ts')).runServer(argv);
} else {
  if (hasEtcdName() || word === 'ctl') blockOutputOfTool(argv);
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

/** Decided without parsing, so that probes do not load the storage code. */
function mayWorkOnFiles(): boolean {
  if (argv.includes('defrag')) return argv.some((one) => one.startsWith('--data-dir'));
  return argv.includes('snapshot') && (argv.includes('restore') || argv.includes('status'));
}

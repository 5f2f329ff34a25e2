// `kubectl proxy` on a Unix socket in a private directory. kubectl knows every way to authenticate.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { apiSocketIn } from '../../../foundation/platform/tunnels.ts';
import { Problem } from '../../terminal/problem.ts';
import { explain, lineWith, type Kubectl } from '../kubectl.ts';

/**
 * The directory gets the cluster's credentials. The shell removes it and ends the proxy when its
 * input closes, which also happens if this process is killed.
 */
const GUARD = `directory=$1; shift
kubectl "$@" </dev/null &
exec >/dev/null 2>&1
read -r _
kill $!
rm -rf "$directory"`;

export interface ApiProxy extends AsyncDisposable {
  /** Only this user can enter it. */
  readonly directory: string;
}

/** @throws Problem */
export async function startApiProxy(kubectl: Kubectl): Promise<ApiProxy> {
  const directory = await mkdtemp(join(tmpdir(), 'binnacle-'));
  const proxy = kubectl.line(['proxy', `--unix-socket=${apiSocketIn(directory)}`]);
  // Detached, because a command still needs the proxy after Ctrl-C, as to release a lock.
  const guard = spawn('sh', ['-c', GUARD, 'sh', directory, ...proxy], { detached: true });
  const exited = once(guard, 'exit');
  const stop = async (): Promise<void> => {
    guard.stdin.end();
    await exited;
  };
  const started = lineWith(guard, /^Starting to serve/).then(() => undefined);
  const failure = await Promise.race([started, text(guard.stderr)]);
  if (failure === undefined) return { directory, [Symbol.asyncDispose]: stop };
  await stop();
  throw new Problem(`kubectl proxy: ${explain(failure)}`);
}

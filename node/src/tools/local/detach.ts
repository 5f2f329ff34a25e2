// `npm start -- --detach`: runs the supervisor in the background and waits until the cluster is
// ready.
import { spawn } from 'node:child_process';
import * as fs from 'node:fs';
import { messageOf } from '../../foundation/base/index.ts';
import { commandLineFor } from '../../foundation/platform/index.ts';
import { pasteLines } from './hints.ts';
import { accessTo } from './member-flags.ts';
import { plainLine, type Level, type NoticeSink } from './notices.ts';
import { SERVER, type Paths } from './paths.ts';
import { Problem } from '../terminal/problem.ts';
import { runCluster } from './run.ts';
import { readState } from './state.ts';

const WAIT_MS = 120_000;

/** Sent by the supervisor to the waiting parent process. */
type Message =
  | { readonly kind: 'notice'; readonly level: Level; readonly text: string }
  | { readonly kind: 'ready' }
  | { readonly kind: 'refused'; readonly text: string };

/** @throws Problem with the supervisor's error if startup fails */
export async function startDetached(paths: Paths): Promise<void> {
  fs.mkdirSync(paths.logs, { recursive: true, mode: 0o700 });
  const logFile = paths.logFile('supervisor');
  const log = fs.openSync(logFile, 'a', 0o600);
  const child = spawn(SERVER, ['up', '--supervise'], {
    detached: true,
    stdio: ['ignore', log, log, 'ipc'],
  });
  fs.closeSync(log);
  await new Promise<void>((resolve, reject) => {
    const timer = setTimeout(
      () =>
        reject(
          new Problem(
            `The cluster is not ready after ${WAIT_MS / 1000} s and is still starting in the background. See \`${commandLineFor('up --status')}\` ` +
              `and ${logFile}, or stop it with \`${commandLineFor('up --stop')}\`.`,
          ),
        ),
      WAIT_MS,
    );
    child.on('message', (message: Message) => {
      if (message.kind === 'notice')
        process.stdout.write(`${plainLine(message.level, message.text)}\n`);
      else if (message.kind === 'refused') reject(new Problem(message.text));
      else resolve();
      if (message.kind !== 'notice') clearTimeout(timer);
    });
    child.once('exit', (code, signal) => {
      clearTimeout(timer);
      reject(
        new Problem(`The supervisor exited (${signal ?? `exit code ${code}`}); see ${logFile}.`),
      );
    });
    child.once('error', reject);
  }).finally(() => {
    if (child.connected) child.disconnect();
    child.unref();
  });
  const state = readState(paths);
  if (state === undefined) throw new Problem(`${paths.stateFile} is missing`);
  const lines = pasteLines(accessTo(paths, state));
  process.stdout.write(
    `${lines.join('\n')}\n\nThe cluster is running in the background. Check it with \`${commandLineFor('up --status')}\`; stop it with \`${commandLineFor('up --stop')}\`.\n`,
  );
}

/** Entry point of the background process. */
export async function supervise(paths: Paths): Promise<void> {
  const send = (message: Message) => {
    // The parent may have exited.
    if (process.connected) process.send?.(message, undefined, undefined, () => undefined);
  };
  process.on('disconnect', () => undefined);
  const sink: NoticeSink = {
    notice: (level, text) => send({ kind: 'notice', level, text }),
  };
  try {
    await runCluster(paths, { detached: true, sink, onReady: () => send({ kind: 'ready' }) });
  } catch (error) {
    const text = messageOf(error);
    process.stdout.write(`${plainLine('error', text)}\n`);
    await new Promise<void>((resolve) => {
      if (!process.connected) resolve();
      else process.send?.({ kind: 'refused', text }, undefined, undefined, () => resolve());
    });
    process.exitCode = 1;
  }
}

// Reacts to signals as a Go program does, where Node.js would terminate, dump core or start a
// debugger.
import { constants } from 'node:os';
import { cLibrary, ffi } from '../c-library.ts';

const UNUSED = [
  'SIGUSR1',
  'SIGUSR2',
  'SIGALRM',
  'SIGVTALRM',
  'SIGPROF',
  'SIGXCPU',
  'SIGIO',
  'SIGPWR',
] as const;
/** Linux's real-time signals, which Node has no names for. */
const REAL_TIME = Array.from({ length: 31 }, (_, i) => 34 + i);
const EXIT_QUIT = 2;
const TERMINATING = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;

/**
 * True under `nohup`, for example. Node resets ignored signals, so node/bin/binnacle records them.
 */
export const wasIgnored = (signal: NodeJS.Signals): boolean =>
  process.env['BINNACLE_IGNORED_SIGNALS']?.includes(signal) === true;

export function handleSignals(): void {
  for (const signal of TERMINATING.filter(wasIgnored)) process.on(signal, () => {});
  // The kernel drops signals that PID 1 does not handle, so `kubectl delete` would wait out the
  // grace period.
  if (process.pid === 1) exitOnSignals();
  // A core dump would contain private keys and values.
  process.on('SIGQUIT', () => {
    process.stderr.write('SIGQUIT: quit\n');
    process.exit(EXIT_QUIT);
  });
  const named = UNUSED.flatMap((name) => constants.signals[name] ?? []);
  try {
    // Child processes would inherit SIG_IGN, so the handler is a function without an effect.
    const nothing = ffi().dlopen(null).lib.getSymbol('getpid');
    for (const signal of process.platform === 'linux' ? [...named, ...REAL_TIME] : named)
      cLibrary().signal(signal, nothing);
  } catch {
    // Commands that cannot work without node:ffi report that it is missing.
  }
}

/**
 * Makes terminating signals emit 'exit', until the returned function is called. A command with its
 * own handler still decides when to exit: the archiver first uploads the last writes.
 */
export function exitOnSignals(): () => void {
  for (const signal of TERMINATING) process.prependListener(signal, exitUnlessHandled);
  return () => TERMINATING.forEach((signal) => process.off(signal, exitUnlessHandled));
}

function exitUnlessHandled(signal: NodeJS.Signals): void {
  if (process.listeners(signal).every((listener) => listener === exitUnlessHandled))
    process.exit(128 + constants.signals[signal]);
}

/**
 * When the process exits, its parent sees it terminated by `signal`. PID 1 keeps its exit status.
 */
export function raiseAtExit(signal: NodeJS.Signals): void {
  process.once('exit', () => {
    // Removing the last listener restores the default action, even for SIGPIPE.
    process.on(signal, () => {}).removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
}

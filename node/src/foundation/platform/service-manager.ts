// systemd notifications (sd_notify). A Type=notify unit, like etcd's, is killed unless it sends
// READY=1 in time. With WatchdogSec=, it must also send regular keep-alives.
import type { Logger } from '../base/index.ts';
import { cLibrary, type CLibrary } from './c-library.ts';

export type ServiceState = 'READY=1' | 'STOPPING=1';

// Linux values, because systemd runs only there.
const AF_UNIX = 1;
const SOCK_DGRAM_CLOEXEC = 2 | 0o2000000;
const MSG_NOSIGNAL = 0x4000;
const MAX_PATH_BYTES = 108;

/** Does nothing without $NOTIFY_SOCKET. A failure is logged and is not fatal. */
export async function notifyServiceManager(
  state: ServiceState,
  logger: Logger,
  environment: NodeJS.ProcessEnv = process.env,
): Promise<void> {
  const socket = environment['NOTIFY_SOCKET'] ?? '';
  if (socket === '') return;
  if (notify(socket, state)) {
    logger.info('notified the service manager', { state });
  } else {
    logger.error('failed to notify the service manager: cannot send to $NOTIFY_SOCKET', {
      'notify-socket': socket,
      state,
    });
  }
}

/**
 * Sends a keep-alive from the main thread twice per WatchdogSec= period. Returns undefined if the
 * watchdog is disabled or is for another process.
 */
export function feedWatchdog(
  environment: NodeJS.ProcessEnv = process.env,
): NodeJS.Timeout | undefined {
  const { NOTIFY_SOCKET: socket, WATCHDOG_USEC: microseconds, WATCHDOG_PID: pid } = environment;
  if (socket === undefined || !(Number(microseconds) > 0)) return undefined;
  if (pid !== undefined && pid !== String(process.pid)) return undefined;
  const keepAlive = (): void => void notify(socket, 'WATCHDOG=1');
  return setInterval(keepAlive, Number(microseconds) / 2_000).unref();
}

function notify(socket: string, state: string): boolean {
  const address = socketAddress(socket);
  return address !== undefined && send(cLibrary(), address, Buffer.from(state));
}

function send(c: CLibrary, address: Buffer, message: Buffer): boolean {
  const descriptor = c.socket(AF_UNIX, SOCK_DGRAM_CLOEXEC, 0);
  if (descriptor < 0) return false;
  try {
    const length = BigInt(message.length);
    return c.sendto(descriptor, message, length, MSG_NOSIGNAL, address, address.length) === length;
  } finally {
    c.close(descriptor);
  }
}

/**
 * A sockaddr_un. A leading @ is the NUL byte of an abstract name, which has no terminator. A path
 * is NUL-terminated.
 */
function socketAddress(socket: string): Buffer | undefined {
  const name = Buffer.from(socket.startsWith('@') ? `\0${socket.slice(1)}` : `${socket}\0`);
  if (name.length > MAX_PATH_BYTES) return undefined;
  return Buffer.concat([Buffer.from(Uint16Array.of(AF_UNIX).buffer), name]);
}

// Accepts a health probe whose lines end in a bare newline, as etcd does. Shell scripts send such
// requests, and node:http rejects them.
//
// A proxy may split such lines differently, which is how requests are smuggled. So only the first
// request of a connection is rewritten, only if it is a probe without a body, and it is the last
// request of that connection. Everything else reaches the strict parser unchanged.
import type { Socket } from 'node:net';
import type { Clock } from '../../../foundation/base/world.ts';

const MAX_PROBE_BYTES = 4096;
const METHODS = ['GET /', 'HEAD /'];
const REQUEST_LINE =
  /^(GET|HEAD) \/(health|version|metrics|(livez|readyz)(\/\w+)?)(\?[!-~]*)? HTTP\/1\.[01]$/;
const FIELD = /^[\w-]+:[\t -~]*$/;
const FRAMING_FIELD = /^(content-length|transfer-encoding|upgrade|expect):/i;
const CONNECTION_FIELD = /^(proxy-)?connection:/i;

/** Returns the bytes for the parser, or undefined if more are needed to decide. */
export function withStrictProbe(received: Buffer): Buffer | undefined {
  const text = received.toString('latin1', 0, MAX_PROBE_BYTES);
  if (!METHODS.some((method) => method.startsWith(text.slice(0, method.length)))) return received;
  const end = /\r?\n\r?\n/.exec(text);
  if (end === null) return text.length < MAX_PROBE_BYTES ? undefined : received;
  if (!/[^\r]\n/.test(text.slice(0, end.index + end[0].length))) return received;
  const [line = '', ...fields] = text.slice(0, end.index).split(/\r?\n/);
  const isHarmless = (field: string): boolean => FIELD.test(field) && !FRAMING_FIELD.test(field);
  if (!REQUEST_LINE.test(line) || !fields.every(isHarmless)) return received;
  const kept = fields.filter((field) => !CONNECTION_FIELD.test(field));
  // The parser accepts no further request after this header.
  return Buffer.from([line, ...kept, 'Connection: close', '', ''].join('\r\n'), 'latin1');
}

/** Calls `ready` with the socket paused and the bytes for the parser pushed back. */
export function repairProbe(
  socket: Socket,
  clock: Clock,
  timeoutMs: number,
  ready: () => void,
): void {
  let received: Buffer = Buffer.alloc(0);
  const destroy = (): void => void socket.destroy();
  const timer = clock.after(timeoutMs, destroy);
  const finish = (): void => {
    timer.cancel();
    socket.off('data', onData).off('close', finish).off('error', destroy).off('end', destroy);
  };
  const onData = (chunk: Buffer): void => {
    received = received.length === 0 ? chunk : Buffer.concat([received, chunk]);
    const bytes = withStrictProbe(received);
    if (bytes === undefined) return;
    finish();
    socket.pause();
    socket.unshift(bytes);
    ready();
  };
  socket.on('data', onData).on('close', finish).on('error', destroy).on('end', destroy);
  socket.resume();
}

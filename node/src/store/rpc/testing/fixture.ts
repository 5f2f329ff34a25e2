// A test server and helpers for the rpc tests.
import type { IncomingMessage } from 'node:http';
import type { Clock } from '../../../foundation/base/world.ts';
import { type LogFields, type Logger } from '../../../foundation/base/logger.ts';
import { PutRequest, PutResponse } from '../../../foundation/wire/gen/rpc.ts';
import type { Codec } from '../../../foundation/wire/codec.ts';
import type {
  BidiStreamHandler,
  ServerStreamHandler,
  UnaryHandler,
} from '../../../foundation/base/index.ts';
import type { MethodEntry } from '../grpc/environment.ts';
import type { RpcServerOptions } from '../options.ts';
import { RpcServer } from '../server.ts';

export const testClock: Clock = {
  wallMs: () => performance.timeOrigin + performance.now(),
  monotonicMs: () => performance.now(),
  after(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
  yieldNow: () => new Promise((resolve) => setImmediate(resolve)),
  soon: (callback) => void setImmediate(callback),
};

export interface LogLine {
  readonly level: string;
  readonly message: string;
  readonly fields: LogFields;
}

export function recordingLogger(): Logger & { readonly lines: LogLine[] } {
  const lines: LogLine[] = [];
  const at =
    (level: string) =>
    (message: string, fields: LogFields = {}): void => {
      lines.push({ level, message, fields });
    };
  return { lines, debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

export function method<Req = unknown, Res = unknown>(
  path: string,
  kind: MethodEntry['kind'],
  handler: UnaryHandler<Req, Res> | ServerStreamHandler<Req, Res> | BidiStreamHandler<Req, Res>,
  request: unknown = PutRequest,
  response: unknown = PutResponse,
): MethodEntry {
  return {
    path,
    kind,
    handler,
    // The test handlers are written for these codecs.
    method: {
      path,
      kind,
      request: request as Codec<unknown>,
      response: response as Codec<unknown>,
    },
  } as MethodEntry;
}

export interface Fixture {
  readonly server: RpcServer;
  readonly port: number;
  readonly logger: ReturnType<typeof recordingLogger>;
  close(): Promise<void>;
}

export async function startServer(
  methods: MethodEntry[],
  options: Partial<RpcServerOptions> = {},
): Promise<Fixture> {
  const logger = recordingLogger();
  const server = new RpcServer({
    clock: testClock,
    logger,
    maxRequestBytes: 1536 * 1024,
    ...options,
  });
  server.register(methods);
  const { port = 0 } = await server.listen({ host: '127.0.0.1', port: 0 });
  return {
    server,
    port,
    logger,
    close: () => server.close({ graceMs: 0 }),
  };
}

/** Reads a whole response body. */
export async function textOf(response: IncomingMessage): Promise<string> {
  let text = '';
  for await (const part of response) text += String(part);
  return text;
}

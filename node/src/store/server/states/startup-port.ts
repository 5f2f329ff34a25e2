// A member opens its client ports only when it can serve. If that takes long, this listens on them
// meanwhile, so that `binnacle doctor` can ask why. It closes the connections of gRPC and JSON
// calls, so clients fail over as they do from a closed port.
import type { Socket } from 'node:net';
import { messageOf, type Clock, type Logger, type Timer } from '../../../foundation/base/index.ts';
import { STATES_PATH, type StateReport } from '../../../foundation/wire/member-states.ts';
import { RpcServer, type HttpHandler, type HttpResponder } from '../../rpc/index.ts';
import { clientAddresses, type ServerConfig } from '../../server-flags/index.ts';
import { bindTargetOf } from '../ports/port-check.ts';
import { clientSecurity, type Certificates } from '../../tls/index.ts';

const POLL_MS = 1_000;
// Scripts take an open port as a sign of readiness, so an ordinary start must not open it early.
const POLLS_WHILE_WAITING = 3;
const POLLS_WHILE_LOADING = 10;

export interface StartupPortDeps {
  readonly config: ServerConfig;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly certificates: Certificates;
  readonly report: () => Promise<StateReport>;
}

export function respondWithStates(responder: HttpResponder, report: StateReport): void {
  responder.respond(200, { 'Content-Type': 'application/json' }, `${JSON.stringify(report)}\n`);
}

export class StartupPort {
  private readonly deps: StartupPortDeps;
  private server: RpcServer | undefined;
  private timer: Timer | undefined;
  private polling = Promise.resolve();
  private polls = 0;
  private waitingPolls = 0;
  private isClosed = false;

  constructor(deps: StartupPortDeps) {
    this.deps = deps;
    this.schedule();
  }

  /** The ports are free when this resolves. */
  async close(): Promise<void> {
    this.isClosed = true;
    this.timer?.cancel();
    await this.polling;
    const { server } = this;
    this.server = undefined;
    await server?.close({ graceMs: 0 });
  }

  private schedule(): void {
    const { clock, logger } = this.deps;
    this.timer = clock.after(POLL_MS, () => {
      this.polling = this.poll().catch((error: unknown) => {
        logger.warn('failed to report the startup state on the client port', {
          error: messageOf(error),
        });
      });
    });
  }

  private async poll(): Promise<void> {
    const { states } = await this.deps.report();
    if (this.isClosed) return;
    if (states.some(({ code }) => code !== 'loading')) this.waitingPolls++;
    if (++this.polls < POLLS_WHILE_LOADING && this.waitingPolls < POLLS_WHILE_WAITING)
      this.schedule();
    else await this.listen();
  }

  private async listen(): Promise<void> {
    this.server = await listenForStates(this.deps, async ({ url }, responder) => {
      if (url === STATES_PATH) respondWithStates(responder, await this.deps.report());
      else responder.respond(503, { 'Content-Type': 'text/plain' }, 'the member is starting\n');
    });
  }
}

/**
 * Listens on the client URLs without serving any call.
 * @param onHttp2 takes the connections of gRPC clients, which are otherwise closed
 */
export async function listenForStates(
  { config, clock, logger, certificates }: Omit<StartupPortDeps, 'report'>,
  serve: HttpHandler,
  onHttp2: (socket: Socket) => void = (socket) => socket.destroy(),
): Promise<RpcServer> {
  const server = new RpcServer({
    clock,
    logger,
    maxRequestBytes: 0,
    httpAccess: { origins: config.cors, hostnames: config.hostWhitelist },
    async http1(request, responder) {
      // Patroni takes any error response for a lost lock, and demotes its primary.
      if (request.url.startsWith('/v3')) responder.disconnect?.();
      else await serve(request, responder);
    },
  });
  try {
    for (const url of clientAddresses(config)) {
      const security = clientSecurity(config, certificates, url);
      await server.listen({ ...(await bindTargetOf(url)), ...security, onHttp2 });
    }
  } catch (error) {
    await server.close({ graceMs: 0 });
    throw error;
  }
  return server;
}

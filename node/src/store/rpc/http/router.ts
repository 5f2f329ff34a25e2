// Routes plain HTTP requests. After the access checks, /v3/ goes to the JSON gateway and everything
// else to the server's handler.
import type { GatewayDeps, JsonGateway } from '../gateway/gateway.ts';
import type { RpcServerOptions } from '../options.ts';
import { withAccessControl, isHostAllowed } from './access.ts';
import { withCleanPaths } from './clean-paths.ts';
import type { HttpHandler } from './exchange.ts';
import type { UpgradeHandler } from './http1.ts';

const NOT_FOUND = { 'Content-Type': 'text/plain; charset=utf-8' } as const;

export class HttpRouter {
  /** Undefined if plain HTTP is not served. */
  readonly handler: HttpHandler | undefined;
  readonly upgrade: UpgradeHandler | undefined;
  private readonly deps: GatewayDeps;
  private gateway: Promise<JsonGateway> | undefined = undefined;

  constructor(options: RpcServerOptions, deps: GatewayDeps) {
    const { http1, httpAccess, servesJson = false, logger } = options;
    this.deps = deps;
    const served = servesJson ? this.withGateway(http1) : http1;
    const inner = served === undefined ? undefined : withCleanPaths(served);
    this.handler =
      inner === undefined || httpAccess === undefined
        ? inner
        : withAccessControl(inner, httpAccess, logger);
    this.upgrade = servesJson
      ? {
          wants: (head) =>
            isForGateway(head.url) &&
            // curl also uses Upgrade to request HTTP/2, and accepts an HTTP/1.1 response.
            head.headers['upgrade']?.toLowerCase() === 'websocket' &&
            (httpAccess === undefined || isHostAllowed(head, httpAccess)),
          take: (head, raw) =>
            void this.load().then(
              (gateway) => gateway.upgrade(head, raw),
              () => raw.socket.destroy(),
            ),
        }
      : undefined;
  }

  private withGateway(other: HttpHandler | undefined): HttpHandler {
    return async (request, responder) => {
      if (isForGateway(request.url)) await (await this.load()).serve(request, responder);
      else if (other !== undefined) await other(request, responder);
      else responder.respond(404, NOT_FOUND, '404 page not found\n');
    };
  }

  /** Loaded lazily to save memory, because few members need it. */
  private load(): Promise<JsonGateway> {
    return (this.gateway ??= import('../gateway/gateway.ts').then(
      (module) => new module.JsonGateway(this.deps),
    ));
  }
}

const isForGateway = (url: string): boolean => /^\/v3(beta)?\//.test(url);

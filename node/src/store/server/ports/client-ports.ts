// The client listeners: gRPC and HTTP on each client URL, and optional separate listeners for
// metrics and health.
import type { Logger } from '../../../foundation/base/index.ts';
import {
  httpEndpoints,
  type HealthStatus,
  type HttpEndpoints,
  type Registration,
} from '../../api/index.ts';
import { Passwords, passwordThreads } from '../../../foundation/platform/index.ts';
import { STATES_PATH, type StateReport } from '../../../foundation/wire/member-states.ts';
import {
  RpcServer,
  writeHeaderTrace,
  type HttpHandler,
  type HttpRequest,
  type HttpResponder,
  type RpcServerOptions,
} from '../../rpc/index.ts';
import {
  ClientLimits,
  registerLimitMetrics,
  type Audit,
  type Usage,
} from '../../accounting/index.ts';
import { clientSecurity, metricsSecurity, type Certificates } from '../../tls/index.ts';
import { isAdministrator } from './administrator.ts';
import { clientServices } from './client-services.ts';
import {
  ETCD_VERSION,
  clientAddresses,
  hostOf,
  isSecure,
  type ServerConfig,
} from '../../server-flags/index.ts';
import type { LeaseForwarder } from '../peer-api/lease-forwarder.ts';
import { debugVars } from './debug-vars.ts';
import type { Failover } from './failover.ts';
import { OWN_CLIENT_HEADER, knownClientOf } from './known-clients.ts';
import type { Member } from '../member/member.ts';
import { registerConnectionMetrics } from '../metrics/connection-metrics.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { MetricsPage, type Port } from './metrics-page.ts';
import { bindTargetOf } from './port-check.ts';
import { requestPath } from './request-path.ts';
import { withProfiles, type Tracing } from '../../telemetry/index.ts';
import { respondWithStates } from '../states/startup-port.ts';
import type { TlsReport } from '../tls/tls-report.ts';
import { PROBE_ROUTES } from '../../../foundation/wire/probe-routes.ts';

/**
 * Grace period for in-flight calls at shutdown. etcd's test harness allows 1.5 s for the whole
 * shutdown.
 */
const GRACE_MS = 500;
/** A stream that another member has just ended can arrive on a connection that is being drained. */
const REOPEN_AGAIN_MS = [1_500, 4_000];

export interface ClientPortsDeps {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly member: Member;
  readonly leases: LeaseForwarder;
  readonly failover: Failover;
  readonly isReadOnly?: boolean;
  readonly health: HealthStatus;
  readonly metrics: Metrics;
  readonly certificates: Certificates;
  /** Undefined if tracing is disabled. */
  readonly tracing: Tracing | undefined;
  /** Undefined if audit logging is disabled. */
  readonly audit: Audit | undefined;
  /** GET /probe/tls: see tls-report.ts. */
  readonly tlsReport: () => TlsReport;
  readonly usage: Usage;
  readonly states: () => Promise<StateReport>;
}

export class ClientPorts {
  private readonly deps: ClientPortsDeps;
  private readonly server: RpcServer;
  private readonly metricsServer: RpcServer;
  private readonly endpoints: HttpEndpoints;
  private readonly metricsPage: MetricsPage;
  private readonly passwords: Passwords;
  private readonly limits: ClientLimits;
  private isListening = false;
  private closedToClients: Promise<void> | undefined;

  constructor(deps: ClientPortsDeps) {
    this.deps = deps;
    this.endpoints = httpEndpoints(
      deps.member,
      ETCD_VERSION,
      deps.logger,
      deps.metrics.health,
      deps.audit?.readiness,
    );
    this.metricsPage = new MetricsPage(deps);
    const clientHttp = withProfiles(
      (request, responder) => this.serveHttp(request, responder, 'client'),
      deps.config,
      deps.member.world.clock,
    );
    this.server = this.newServer(clientHttp, {
      ...webOptions(deps.config),
      headroomBytes: () => deps.member.memory.budget.headroomBytes - deps.member.hub.heldBytes,
    });
    deps.member.memory.returnedBytes = () =>
      this.server.budget.heldBytes + deps.member.hub.batchBytes;
    this.metricsServer = this.newServer(
      (request, responder) => this.serveProbe(request, responder),
      { port: 'metrics' },
    );
    registerConnectionMetrics(deps.metrics.registry, [this.server, this.metricsServer]);
    if (deps.config.kubernetes !== undefined)
      deps.failover.reconnect = (addresses) => this.server.drain(addresses);
    deps.failover.disconnect = () => this.server.disconnect(GRACE_MS);
    deps.failover.steppedDown.sendAway = (address) => this.server.sendAway(address);
    deps.usage.held = () => this.server.holds();
    this.passwords = new Passwords(deps.config.bcryptCost, passwordThreads());
    const { auth } = deps.member.access;
    auth.onChange(() => this.passwords.forgetChanged((user) => auth.hashOf(user)));
    this.limits = new ClientLimits(deps.member, deps.config.enforceLimits);
    registerLimitMetrics(deps.metrics.registry, this.limits);
    const member = deps.tracing?.member(deps.member) ?? deps.member;
    const { passwords, limits } = this;
    for (const service of clientServices({ ...deps, member, passwords, limits }))
      this.register(service);
  }

  register(services: readonly Registration[]): void {
    const registrations = services.map(requestPath({ ...this.deps, limits: this.limits }));
    this.server.register(registrations);
    for (const { path, kind } of registrations) this.deps.metrics.calls.show(path, kind);
  }

  async listen(): Promise<void> {
    const { config, certificates } = this.deps;
    for (const url of [...clientAddresses(config), ...config.listenClientHttpUrls]) {
      const security = clientSecurity(config, certificates, url);
      await this.server.listen({ ...(await bindTargetOf(url)), ...security });
      const { live } = certificates;
      const secure = live === undefined ? isSecure(url) : live.current?.accept !== 'plain';
      const text = secure
        ? 'serving client traffic securely'
        : 'serving client traffic insecurely; this is strongly discouraged!';
      this.deps.logger.info(text, { traffic: 'grpc+http', address: hostOf(url) });
    }
    this.isListening = true;
  }

  /** Opens --listen-metrics-urls early, so that probes work during startup. */
  async start(): Promise<void> {
    const { config, certificates } = this.deps;
    for (const url of config.listenMetricsUrls)
      await this.metricsServer.listen({
        ...(await bindTargetOf(url)),
        ...metricsSecurity(config, certificates, url),
      });
  }

  /** @param onlyOwn selects the connections of Binnacle's client */
  askToReconnect(remoteAddresses: ReadonlySet<string>, onlyOwn: boolean): void {
    this.server.drain(remoteAddresses, onlyOwn ? OWN_CLIENT_HEADER : undefined);
    const { failover, member } = this.deps;
    const reopen = () =>
      failover.reopenStreams(
        (call) =>
          remoteAddresses.has(call.remoteAddress) &&
          (!onlyOwn || knownClientOf(call) === 'binnacle'),
      );
    reopen();
    for (const delayMs of REOPEN_AGAIN_MS) member.world.clock.after(delayMs, reopen);
  }

  /** Call when the TLS policy changes. */
  reconsider(graceMs: number): void {
    this.server.applyTlsMode(graceMs);
  }

  /**
   * Tells clients to reconnect elsewhere and waits up to `graceMs` for their in-flight requests.
   */
  closeToClients(graceMs: number): Promise<void> {
    return (this.closedToClients ??= this.server.close({ graceMs }));
  }

  async close(): Promise<void> {
    await Promise.all([
      this.closeToClients(GRACE_MS),
      this.metricsServer.close({ graceMs: GRACE_MS }),
    ]);
    await this.passwords.close();
  }

  private newServer(http1: HttpHandler, web: Partial<RpcServerOptions> = {}): RpcServer {
    const { config, logger, member, metrics, usage } = this.deps;
    return new RpcServer({
      clock: member.world.clock,
      logger,
      ...limitsOf(config),
      ...web,
      http1,
      clientOf: usage.clients?.of,
      slowCallFields: (call, durationMs) => usage.slowCallFields(call, durationMs),
      observer: metrics.calls.observer,
      ...(tracesHeaders() && { onRequestFields: writeHeaderTrace }),
    });
  }

  /** Serves a request on a metrics URL. */
  serveProbe(request: HttpRequest, responder: HttpResponder): Promise<void> {
    return this.serveHttp(request, responder, 'metrics');
  }

  private async serveHttp(
    request: HttpRequest,
    responder: HttpResponder,
    port: Port,
  ): Promise<void> {
    const { metrics, certificates, member, tlsReport } = this.deps;
    const [path = '', search = ''] = request.url.split('?', 2);
    if (path === '/metrics') {
      const text = await this.metricsPage.textFor(request, port);
      responder.respond(200, { 'Content-Type': metrics.registry.contentType }, text);
      return;
    }
    if (path === PROBE_ROUTES.tls.path && certificates.live !== undefined) {
      const withNames = port === 'client' && (await isAdministrator(member, request));
      const report = {
        ...tlsReport(),
        ...(withNames && { clients: certificates.live.clients.report() }),
      };
      responder.respond(200, { 'Content-Type': 'application/json' }, `${JSON.stringify(report)}\n`);
      return;
    }
    if (path === STATES_PATH) return respondWithStates(responder, await this.deps.states());
    if (path === '/debug/vars' && request.method === 'GET') {
      const vars = debugVars(this.deps.member);
      responder.respond(200, { 'Content-Type': 'application/json; charset=utf-8' }, vars);
      return;
    }
    const response = await this.endpoints(request.method, path, queryOf(search));
    // The metrics port opens first, and the checks can pass before the client port is open.
    if (response?.status === 200 && !this.isListening && path === '/readyz')
      responder.respond(503, response.headers, 'the client port is not open yet\n');
    else if (response !== undefined)
      responder.respond(response.status, response.headers, response.body);
    else
      responder.respond(
        404,
        { 'Content-Type': 'text/plain; charset=utf-8' },
        '404 page not found\n',
      );
  }
}

const limitsOf = (config: ServerConfig) => ({
  maxRequestBytes: config.maxRequestBytes,
  maxConcurrentStreams: config.maxConcurrentStreams,
  keepaliveMinTimeMs: config.keepaliveMinTimeMs,
  keepaliveIntervalMs: config.keepaliveIntervalMs,
  keepaliveTimeoutMs: config.keepaliveTimeoutMs,
  warningUnaryRequestMs: config.warningUnaryRequestMs,
});

const webOptions = ({
  cors,
  hostWhitelist,
  enableGrpcGateway,
}: ServerConfig): Partial<RpcServerOptions> => ({
  httpAccess: { origins: cors, hostnames: hostWhitelist },
  servesJson: enableGrpcGateway,
});

function queryOf(search: string): Map<string, string[]> {
  const query = new Map<string, string[]>();
  for (const [name, value] of new URLSearchParams(search)) {
    query.set(name, [...(query.get(name) ?? []), value]);
  }
  return query;
}

/** Honors GODEBUG=http2debug=2, like a Go server. */
const tracesHeaders = (): boolean => process.env['GODEBUG']?.includes('http2debug=2') === true;

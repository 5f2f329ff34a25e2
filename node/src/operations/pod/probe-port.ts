// Serves kubelet probes and metrics from the moment the process starts, so that a waiting pod can
// report why. Only readiness depends on other members.
import type { Clock, Logger } from '../../foundation/base/index.ts';
import {
  RpcServer,
  type HttpHandler,
  type HttpRequest,
  type HttpResponder,
} from '../../store/rpc/index.ts';
import { PROBE_PORT, type PodReport } from '../kubernetes/index.ts';
import { EMPTY_BYTES } from '../../foundation/base/text.ts';
import {
  bufferedRequest,
  dispatch,
  endpoint,
  endpointFor,
  jsonLine,
  plain,
  type Endpoint,
  type EndpointResponse,
} from '../../store/peer/index.ts';
import { PROBE_ROUTES } from '../../foundation/wire/probe-routes.ts';
import type { LogEnd } from './situation.ts';

const GRACE_MS = 200;

export interface ProbeState {
  /** What startup is waiting for, or undefined once the member is running. */
  readonly startProblem: string | undefined;
  /** Why the member is not ready for clients, or undefined if it is. */
  readonly readyProblem: string | undefined;
  /** Whether the volume has data, reported to other starting pods until this one has decided. */
  readonly undecided: 'empty' | 'holding' | undefined;
  /** Set while the pod waits because its log is older than the cluster's recorded progress. */
  readonly older?: LogEnd | undefined;
  /**
   * Describes the volume's data for `binnacle recover`. Undefined if there is none or the member is
   * running.
   */
  readonly survey: () => Promise<object> | undefined;
  /** For the reconciler. */
  readonly report: () => Promise<PodReport>;
  /**
   * Set on a standby, and while the pod waits for a valid certificate or for a peer with newer
   * data. Either may need a new CA, whose rotation waits for this report from every pod.
   */
  readonly tls?: (() => object) | undefined;
  /** Handles all other paths once the member is running. */
  readonly rest: HttpHandler | undefined;
}

export class ProbePort {
  private readonly server: RpcServer;
  private readonly state: () => ProbeState;
  private readonly endpoints: readonly Endpoint[];

  constructor(clock: Clock, logger: Logger, state: () => ProbeState) {
    this.state = state;
    this.endpoints = probeEndpoints(state);
    this.server = new RpcServer({
      clock,
      logger,
      port: 'metrics',
      maxRequestBytes: 0,
      http1: (request, responder) => this.serve(request, responder),
    });
  }

  /** @returns the bound port */
  async listen(host: string, port = PROBE_PORT): Promise<number | undefined> {
    return (await this.server.listen({ host, port })).port;
  }

  async close(): Promise<void> {
    await this.server.close({ graceMs: GRACE_MS });
  }

  private async serve(request: HttpRequest, responder: HttpResponder): Promise<void> {
    const probe = bufferedRequest(request.method, request.url, request.headers, EMPTY_BYTES);
    const found = endpointFor(this.endpoints, probe.path);
    if (found !== undefined) return send(responder, await dispatch(found, probe));
    const { startProblem, rest, tls } = this.state();
    if (tls !== undefined && probe.path === PROBE_ROUTES.tls.path)
      return send(responder, jsonLine(200, tls()));
    if (rest !== undefined) return rest(request, responder);
    send(responder, plain(503, `${startProblem ?? 'the member is starting'}\n`));
  }
}

function send(responder: HttpResponder, { status, type, headers, body }: EndpointResponse): void {
  responder.respond(status, { ...headers, 'Content-Type': type }, body);
}

function probeEndpoints(state: () => ProbeState): Endpoint[] {
  const routes = PROBE_ROUTES;
  return [
    // Any response proves liveness.
    endpoint(routes.live, () => outcome(undefined)),
    endpoint(routes.startup, () => outcome(state().startProblem)),
    endpoint(routes.ready, () => {
      const { startProblem, readyProblem } = state();
      return outcome(startProblem ?? readyProblem);
    }),
    endpoint(routes.discovery, () => {
      const { undecided = 'decided', older } = state();
      return jsonLine(200, { state: undecided, older });
    }),
    endpoint(routes.member, async () => jsonLine(200, await state().report())),
    endpoint(routes.survey, () => survey(state())),
  ];
}

/**
 * kubectl prints the body of a 500 but replaces that of a 503. The kubelet treats both as failures.
 */
function outcome(problem: string | undefined): EndpointResponse {
  return problem === undefined ? plain(200, 'ok\n') : plain(500, `${problem}\n`);
}

async function survey(state: ProbeState): Promise<EndpointResponse> {
  try {
    const found = await state.survey();
    if (found === undefined) return plain(404, 'the volume is empty or in use\n');
    return jsonLine(200, found);
  } catch (error) {
    return plain(503, `failed to read the volume: ${String(error)}\n`);
  }
}

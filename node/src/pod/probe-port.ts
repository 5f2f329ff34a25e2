// Serves kubelet probes and metrics from the moment the process starts, so that a waiting pod can
// report why. Only readiness depends on other members.
import type { Clock, Logger } from '../base/index.ts';
import { RpcServer, type HttpHandler, type HttpRequest, type HttpResponder } from '../rpc/index.ts';
import { DISCOVERY_PATH } from './peer-client.ts';
import { POD_REPORT_PATH, PROBE_PORT, type PodReport } from '../kubernetes/index.ts';
import { VOLUME_SURVEY_PATH } from './volume-survey.ts';

const TEXT = { 'Content-Type': 'text/plain; charset=utf-8' };
const JSON_TYPE = { 'Content-Type': 'application/json' };
const GRACE_MS = 200;

export interface ProbeState {
  /** What startup is waiting for, or undefined once the member is running. */
  readonly startProblem: string | undefined;
  /** Why the member is not ready for clients, or undefined if it is. */
  readonly readyProblem: string | undefined;
  /** Whether the volume has data, reported to other starting pods until this one has decided. */
  readonly undecided: 'empty' | 'holding' | undefined;
  /**
   * Describes the volume's data for `binnacle recover`. Undefined if there is none or the member is
   * running.
   */
  readonly survey: () => Promise<object> | undefined;
  /** For the reconcile job. */
  readonly report: () => Promise<PodReport>;
  /** Handles all other paths once the member is running. */
  readonly rest: HttpHandler | undefined;
}

export class ProbePort {
  private readonly server: RpcServer;
  private readonly state: () => ProbeState;

  constructor(clock: Clock, logger: Logger, state: () => ProbeState) {
    this.state = state;
    this.server = new RpcServer({
      clock,
      logger,
      port: 'metrics',
      maxRequestBytes: 0,
      http1: (request, responder) => this.serve(request, responder),
    });
  }

  async listen(host: string): Promise<void> {
    await this.server.listen({ host, port: PROBE_PORT, only: 'http' });
  }

  async close(): Promise<void> {
    await this.server.close({ graceMs: GRACE_MS });
  }

  private async serve(request: HttpRequest, responder: HttpResponder): Promise<void> {
    const { startProblem, readyProblem, undecided, report, rest } = this.state();
    const [path = ''] = request.url.split('?', 1);
    // kubectl prints the body of a 500 but replaces that of a 503. The kubelet treats both as
    // failures.
    const respond = (problem: string | undefined): void => {
      responder.respond(problem === undefined ? 200 : 500, TEXT, `${problem ?? 'ok'}\n`);
    };
    // Any response proves liveness.
    if (path === '/probe/live') respond(undefined);
    else if (path === '/probe/startup') respond(startProblem);
    else if (path === '/probe/ready') respond(startProblem ?? readyProblem);
    else if (path === DISCOVERY_PATH) {
      const body = JSON.stringify({ state: undecided ?? 'decided' });
      responder.respond(200, JSON_TYPE, `${body}\n`);
    } else if (path === POD_REPORT_PATH) {
      responder.respond(200, JSON_TYPE, `${JSON.stringify(await report())}\n`);
    } else if (path === VOLUME_SURVEY_PATH) {
      await this.serveSurvey(responder);
    } else if (rest !== undefined) await rest(request, responder);
    else responder.respond(503, TEXT, `${startProblem ?? 'the member is starting'}\n`);
  }

  private async serveSurvey(responder: HttpResponder): Promise<void> {
    try {
      const found = await this.state().survey();
      if (found === undefined) responder.respond(404, TEXT, 'the volume is empty or in use\n');
      else responder.respond(200, JSON_TYPE, `${JSON.stringify(found)}\n`);
    } catch (error) {
      responder.respond(503, TEXT, `failed to read the volume: ${String(error)}\n`);
    }
  }
}

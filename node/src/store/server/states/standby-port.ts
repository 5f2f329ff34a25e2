// The client port and the metrics of a standby's member. It reports its progress, and serves no call.
import { Registry } from 'prom-client';
import { standbySummary, type StandbyProgress } from '../../../foundation/wire/standby-progress.ts';
import { registerGauge } from '../../telemetry/index.ts';
import {
  ParkedConnections,
  type HttpRequest,
  type HttpResponder,
  type RpcServer,
} from '../../rpc/index.ts';
import { STATES_PATH, type StateReport } from '../../../foundation/wire/member-states.ts';
import { registerCertificateMetrics } from '../metrics/certificate-metrics.ts';
import { listenForStates, respondWithStates, type StartupPortDeps } from './startup-port.ts';

/** Lets parked clients receive their GOAWAY. */
const CLOSE_GRACE_MS = 50;
const STALLED_LAG_MS = 60_000;

export interface StandbyPortDeps extends Omit<StartupPortDeps, 'report'> {
  readonly progress: () => StandbyProgress;
}

const isStalled = ({ source, problem }: StandbyProgress): boolean =>
  source === '' || problem !== '';

export function registerStandbyMetrics(registry: Registry, progress: () => StandbyProgress): void {
  const gauge = (
    name: string,
    help: string,
    of: (now: StandbyProgress) => number | boolean,
  ): void => registerGauge(registry, name, help, () => Number(of(progress())));
  gauge(
    'binnacle_standby_lag_seconds',
    'Age of the oldest archived write that this member has not applied; 0 if there is none.',
    ({ lagMs }) => lagMs / 1000,
  );
  gauge('binnacle_standby_revision', "Revision of this member's copy.", ({ revision }) => revision);
  gauge(
    'binnacle_standby_source_silent',
    'Whether the archive lacks even the timestamps that an idle source writes.',
    ({ isSourceSilent }) => isSourceSilent,
  );
  gauge(
    'binnacle_standby_destination_silent',
    "Whether the source's destination does not respond, so that the lag is unknown.",
    ({ isDestinationSilent }) => isDestinationSilent,
  );
  gauge(
    'binnacle_standby_stalled',
    'Whether this member has no complete copy, or cannot follow the source.',
    isStalled,
  );
}

export class StandbyPort {
  readonly registry = new Registry();
  private readonly deps: StandbyPortDeps;
  private readonly parked = new ParkedConnections();
  private server: RpcServer | undefined;

  constructor(deps: StandbyPortDeps) {
    this.deps = deps;
    registerStandbyMetrics(this.registry, deps.progress);
    registerCertificateMetrics(this.registry, deps.certificates);
  }

  /** @throws Error if a port cannot be bound */
  async listen(): Promise<void> {
    this.server = await listenForStates(this.deps, this.serve, (socket) => this.parked.add(socket));
  }

  async close(): Promise<void> {
    this.parked.release();
    await this.server?.close({ graceMs: CLOSE_GRACE_MS });
  }

  readonly serve = async ({ url }: HttpRequest, responder: HttpResponder): Promise<void> => {
    const { registry } = this;
    if (url === STATES_PATH) respondWithStates(responder, this.report());
    else if (url === '/metrics')
      responder.respond(200, { 'Content-Type': registry.contentType }, await registry.metrics());
    else responder.respond(503, { 'Content-Type': 'text/plain' }, 'the cluster is a standby\n');
  };

  private report(): StateReport {
    const { config, clock, progress } = this.deps;
    const standby = progress();
    const { isSourceSilent, isDestinationSilent, lagMs } = standby;
    const isBehind =
      isStalled(standby) || isSourceSilent || isDestinationSilent || lagMs > STALLED_LAG_MS;
    return {
      name: config.name,
      memberId: '',
      states: [{ code: isBehind ? 'standby-stalled' : 'standby', detail: standbySummary(standby) }],
      stoppedPeers: [],
      nowMs: clock.wallMs(),
      standby,
    };
  }
}

// Follows a member from its start until it serves, and reports what it is waiting for.
import type { Logger, World } from '../../../foundation/base/index.ts';
import type { StateReport } from '../../../foundation/wire/member-states.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
import { Quarantine, DivergedError } from '../../integrity/index.ts';
import type { PeerTransport } from '../../peer/index.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';
import { reportExit } from './report-exit.ts';
import type { Member } from '../member/member.ts';
import type { Certificates } from '../../tls/index.ts';
import { stateReport, type Phase } from './report.ts';
import { StartupPort } from './startup-port.ts';

interface StartupDeps {
  readonly config: ServerConfig;
  readonly world: World;
  readonly logger: Logger;
  readonly certificates: Certificates;
  readonly calls: PeerCalls;
}

interface Started {
  readonly member: Member;
  readonly transport: Pick<PeerTransport, 'certificateErrors'>;
}

export class Startup {
  readonly port: StartupPort;
  private readonly deps: StartupDeps;
  /** Undefined while the member is loading its data. */
  private started: Started | undefined;
  /** Set if the database could not be opened. */
  private damage = '';
  private isDataLost = false;
  private phase: Phase = 'joining';

  constructor(deps: StartupDeps) {
    const { config, world, logger, certificates } = deps;
    this.deps = deps;
    const report = () => this.report();
    this.port = new StartupPort({ config, clock: world.clock, logger, certificates, report });
  }

  get isServing(): boolean {
    return this.phase === 'serving';
  }

  reportDataLost(isLost: boolean): void {
    this.isDataLost = isLost;
  }

  reportDamage(reason: string): void {
    this.damage = reason;
  }

  reportStarted(started: Started): void {
    this.started = started;
  }

  enter(phase: Phase): void {
    this.phase = phase;
  }

  async failed(error: unknown): Promise<void> {
    await Promise.all([this.port.close(), this.reportExit(error)]);
  }

  /**
   * Other fatal errors must end the process at once. A diverged member has stopped its raft node.
   */
  reportingDivergence(onFatal: (error: unknown) => void): (error: unknown) => void {
    return (error) => {
      if (error instanceof DivergedError) void this.reportExit(error).then(() => onFatal(error));
      else onFatal(error);
    };
  }

  private async reportExit(error: unknown): Promise<void> {
    const { config, world, logger, calls } = this.deps;
    const membership = this.started?.member.membership;
    await reportExit({ config, world, logger, calls, membership }, error);
  }

  async report(): Promise<StateReport> {
    const certificateErrors = this.started?.transport.certificateErrors() ?? [];
    return {
      ...(await this.states()),
      ...(certificateErrors.length > 0 && { certificateErrors }),
      nowMs: this.deps.world.clock.wallMs(),
    };
  }

  private async states(): Promise<StateReport> {
    if (this.started !== undefined) return stateReport(this.started.member, this.phase);
    const { world, config } = this.deps;
    const mark = await new Quarantine(world, config).current();
    const code = mark === undefined && this.damage === '' ? 'loading' : 'rebuilding';
    return {
      name: config.name,
      memberId: '',
      states: [{ code: this.isDataLost ? 'data-lost' : code, detail: this.damage }],
      stoppedPeers: [],
    };
  }
}

// Follows a member from its start until it serves, and reports what it is waiting for.
import type { Logger, World } from '../../base/index.ts';
import type { StateReport } from '../../wire/member-states.ts';
import type { ServerConfig } from '../../server-flags/config.ts';
import { Quarantine, DivergedError } from '../../integrity/index.ts';
import type { PeerTransport } from '../../peer/index.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';
import { reportExit } from './report-exit.ts';
import type { Member } from '../member/member.ts';
import type { Certificates } from '../../tls/certificates.ts';
import { stateReport, type Phase } from './report.ts';
import { StartupPort } from './startup-port.ts';

export class Startup {
  readonly port: StartupPort;
  /** Undefined while the member is loading its data. */
  member: Member | undefined;
  /** Set together with `member`. */
  transport: Pick<PeerTransport, 'certificateErrors'> | undefined;
  /** Undefined until the peer certificates are loaded. */
  calls: PeerCalls | undefined;
  /** Set if the database could not be opened. */
  damage = '';
  isDataLost = false;
  phase: Phase = 'joining';
  private readonly config: ServerConfig;
  private readonly world: World;
  private readonly logger: Logger;

  constructor(config: ServerConfig, world: World, logger: Logger, certificates: Certificates) {
    this.config = config;
    this.world = world;
    this.logger = logger;
    const report = () => this.report();
    this.port = new StartupPort({ config, clock: world.clock, logger, certificates, report });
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
    const { config, world, logger, calls, member } = this;
    if (calls === undefined) return;
    await reportExit({ config, world, logger, calls, membership: member?.membership }, error);
  }

  async report(): Promise<StateReport> {
    const certificateErrors = this.transport?.certificateErrors() ?? [];
    return {
      ...(await this.states()),
      ...(certificateErrors.length > 0 && { certificateErrors }),
      nowMs: this.world.clock.wallMs(),
    };
  }

  private async states(): Promise<StateReport> {
    if (this.member !== undefined) return stateReport(this.member, this.phase);
    const mark = await new Quarantine(this.world, this.config).current();
    const code = mark === undefined && this.damage === '' ? 'loading' : 'rebuilding';
    return {
      name: this.config.name,
      memberId: '',
      states: [{ code: this.isDataLost ? 'data-lost' : code, detail: this.damage }],
      stoppedPeers: [],
    };
  }
}

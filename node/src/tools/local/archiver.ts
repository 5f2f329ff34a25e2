// backup.continuous for a local cluster: `binnacle archive` as a supervised process.
import { execFile } from 'node:child_process';
import type { ClusterConfig } from '../../operations/cluster-config/index.ts';
import { ARCHIVE_STATUS_ARGS, archiveStateOf, type ArchiveState } from '../status/index.ts';
import { keyFlags, ownLocation } from './backup-location.ts';
import { MemberProcess, childEnvironment } from './member-process.ts';
import type { Notices } from './notices.ts';
import { SERVER, type Paths } from './paths.ts';
import { ARCHIVER } from './run-file.ts';

const COMMAND_TIMEOUT_MS = 15_000;
/** Longer than the pause between two restarts. */
const FAILURE_SHOWN_MS = 30_000;

/**
 * Runs `binnacle` for the cluster of the current directory.
 * @returns its output; empty when it fails
 */
function outputOf(args: readonly string[]): Promise<string> {
  const options = { env: childEnvironment(), timeout: COMMAND_TIMEOUT_MS };
  return new Promise((resolve) => {
    execFile(SERVER, args, options, (error, stdout) => resolve(error === null ? stdout : ''));
  });
}

export async function localArchiveState(): Promise<ArchiveState> {
  return archiveStateOf(await outputOf(ARCHIVE_STATUS_ARGS));
}

export class Archiver {
  private readonly paths: Paths;
  private readonly notices: Notices;
  private readonly process: MemberProcess;
  /** Empty while archiving is off. */
  private args: readonly string[] = [];
  private isStopped = false;
  private failure = { text: '', untilMs: 0 };

  constructor(paths: Paths, notices: Notices, onChange: () => void) {
    this.paths = paths;
    this.notices = notices;
    this.process = new MemberProcess({
      name: 'the archiver',
      flags: () => this.args,
      logFile: paths.logFile(ARCHIVER),
      notices,
      onChange,
      onFailure: (text) => (this.failure = { text, untilMs: Date.now() + FAILURE_SHOWN_MS }),
    });
  }

  get pid(): number | undefined {
    return this.process.pid;
  }

  /** A recent failure with the current settings, or ''. */
  get problem(): string {
    return Date.now() < this.failure.untilMs ? this.failure.text : '';
  }

  /** Starts, restarts or stops the process to match the configuration. */
  async configure(config: ClusterConfig): Promise<void> {
    const { continuous, archive, compression, retiredKeys = [] } = config.backup;
    const { stepDownFor } = config.standby;
    const location = ownLocation(this.paths, config);
    const settings = [
      `--interval=${archive.interval}`,
      `--window=${archive.recoveryWindow}`,
      `--compression=${compression}`,
      ...(config.backup.allowShorterRetention ? ['--allow-shorter-retention'] : []),
      ...(config.backup.allowUnencrypted ? ['--allow-unencrypted'] : []),
      ...retiredKeys.map((id) => `--retire-key=${id}`),
      ...(stepDownFor === '' ? [] : [`--step-down-for=${stepDownFor}`]),
    ];
    const args = continuous ? ['archive', location.url, ...settings, ...keyFlags(location)] : [];
    if (args.join('\n') === this.args.join('\n')) return;
    await this.process.stop();
    this.args = args;
    this.failure.untilMs = 0;
    if (this.isStopped) return;
    if (continuous) this.process.start();
    // If this fails, members stop keeping the log when the archiver's hold time expires.
    else await outputOf(['archive', '--disable']);
    this.notices.info(
      continuous
        ? `archiving to ${location.url}; see .binnacle/logs/${ARCHIVER}.log`
        : 'archiving has stopped',
    );
  }

  /** Stops the process until the next `configure`. Archiving stays on in the cluster. */
  pause(): Promise<void> {
    this.args = [];
    return this.process.stop();
  }

  stop(): Promise<void> {
    this.isStopped = true;
    return this.process.stop();
  }

  kill(): void {
    this.process.kill();
  }
}

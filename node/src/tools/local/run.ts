// `npm start`: starts the cluster, displays its status and stops it on a signal.
import { WriteStream } from 'node:tty';
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { stackOf } from '../../foundation/base/index.ts';
import { wasIgnored } from '../../foundation/platform/process/signals.ts';
import { accessTo } from './member-flags.ts';
import { pasteLines } from './hints.ts';
import type { MemberView } from './observer.ts';
import { Notices, fileSink, plainLine, type NoticeSink } from './notices.ts';
import type { Paths } from './paths.ts';
import { prepare } from './prepare.ts';
import { Screen } from './screen.ts';
import { isStandby } from './state.ts';
import { Supervisor } from './supervisor.ts';
import { renderTable } from './table.ts';
import { identityOf } from './run-file.ts';

const POLL_INTERVAL_MS = 1000;
const DIRECTORY_INTERVAL_MS = 250;
const SIGNAL_ECHO_MS = 1000;
const FOOTER = [
  'Ctrl-C to stop · edit `members` in cluster.yaml to scale · logs in .binnacle/logs',
];

export interface RunOptions {
  /** True in the background process of a detached start. */
  readonly detached: boolean;
  /** An additional destination for notices. */
  readonly sink?: NoticeSink | undefined;
  readonly onReady?: (() => void) | undefined;
}

/**
 * Runs the cluster until a signal or a failure. A failure is reported and sets the exit code.
 * @throws Problem or ConfigFileError before anything has started
 */
export async function runCluster(paths: Paths, options: RunOptions): Promise<void> {
  const notices = new Notices();
  const { stdout } = process;
  const screen =
    stdout instanceof WriteStream && stdout.isTTY ? new Screen(stdout, process.env) : undefined;
  notices.add(screen ?? { notice: (level, text) => stdout.write(`${plainLine(level, text)}\n`) });
  if (options.sink !== undefined) notices.add(options.sink);
  try {
    const prepared = await prepare(paths, notices);
    // A detached supervisor's stdout already goes to this file.
    if (!options.detached) notices.add(fileSink(paths.logFile('supervisor')));
    const supervisor = new Supervisor({ paths, prepared, notices, detached: options.detached });
    const end = endOf(supervisor, notices);
    const display = new Display(supervisor, notices, screen);
    try {
      display.begin();
      if (await supervisor.start()) {
        display.ready(accessTo(paths, supervisor.state), isStandby(supervisor.state));
        options.onReady?.();
        await supervisor.run();
      }
    } catch (error) {
      end.fail(error);
    }
    await end.reached;
    display.end();
    const kept = supervisor.hasDirectory ? '; their data is kept in .binnacle' : '';
    notices.done(`all members have stopped${kept}`);
  } finally {
    screen?.close();
  }
}

interface End {
  /** Resolves when all members have stopped. */
  readonly reached: Promise<void>;
  /** Reports an unexpected error and stops the members, which would otherwise run unsupervised. */
  fail(error: unknown): void;
}

/** Stops the members on a signal or a failure. */
function endOf(supervisor: Supervisor, notices: Notices): End {
  const { promise: reached, resolve } = Promise.withResolvers<void>();
  let firstMs = 0;
  const report = (error: unknown) => {
    process.exitCode = 1;
    const text = stackOf(error);
    notices.error(`the supervisor failed: ${text}`);
  };
  const stop = (signal: string) => {
    const isSecond = supervisor.isStopping;
    // npm forwards the Ctrl-C that the terminal already delivered.
    if (isSecond && Date.now() - firstMs < SIGNAL_ECHO_MS) return;
    firstMs = Date.now();
    if (isSecond) notices.warn('killing the remaining members');
    else notices.info(`${signal}: stopping the members`);
    void supervisor
      .stop()
      .catch(report)
      .then(() => (isSecond ? undefined : resolve()));
  };
  const fail = (error: unknown) => {
    report(error);
    if (!supervisor.isStopping) stop('failure');
  };
  process.on('SIGINT', () => stop('Ctrl-C'));
  process.on('SIGTERM', () => stop('SIGTERM'));
  if (!wasIgnored('SIGHUP')) process.on('SIGHUP', () => stop('SIGHUP'));
  process.on('uncaughtException', fail);
  whenDeleted(supervisor.paths, () => {
    supervisor.hasDirectory = false;
    if (!supervisor.isStopping) stop('.binnacle was deleted');
  });
  return { reached, fail };
}

/** The members would keep their ports, and acknowledge writes to files that no longer exist. */
function whenDeleted({ lockFile, stateFile }: Paths, react: () => void): void {
  // Relative paths stay valid when the project's directory is renamed.
  const lock = relative('.', lockFile);
  const state = relative('.', stateFile);
  const held = identityOf(lock);
  setInterval(() => {
    if (identityOf(lock) !== held && !existsSync(state)) react();
  }, DIRECTORY_INTERVAL_MS).unref();
}

/**
 * Polls the members every second. Draws the table on a terminal and always reports leader changes.
 */
class Display {
  private readonly supervisor: Supervisor;
  private readonly notices: Notices;
  private readonly screen: Screen | undefined;
  private timer: NodeJS.Timeout | undefined;
  private leader = '';
  private views: MemberView[] = [];
  private isEnded = false;
  /** Identifies the latest poll, so that stale results are dropped. */
  private turn = 0;

  constructor(supervisor: Supervisor, notices: Notices, screen: Screen | undefined) {
    this.supervisor = supervisor;
    this.notices = notices;
    this.screen = screen;
  }

  begin(): void {
    process.stdout.on('resize', () => {
      this.screen?.resized();
      this.draw();
    });
    void this.poll();
  }

  ready(access: Parameters<typeof pasteLines>[0], isFollowing: boolean): void {
    this.notices.done(
      isFollowing
        ? 'the standby has started; it serves no clients until it is promoted'
        : 'the cluster is ready',
    );
    const lines = pasteLines(access);
    if (this.screen === undefined) process.stdout.write(`${lines.join('\n')}\n`);
    else this.screen.print(`\n${lines.map((line) => `  ${line}`.trimEnd()).join('\n')}\n`);
    clearTimeout(this.timer);
    void this.poll();
  }

  end(): void {
    this.isEnded = true;
    clearTimeout(this.timer);
    this.screen?.show([]);
  }

  private async poll(): Promise<void> {
    const before = Date.now();
    const turn = ++this.turn;
    const views = await this.supervisor.poll(this.screen !== undefined);
    if (this.isEnded || turn !== this.turn) return;
    this.views = views;
    this.reportLeader();
    this.draw();
    const pauseMs = Math.max(100, POLL_INTERVAL_MS - (Date.now() - before));
    this.timer = setTimeout(() => void this.poll(), pauseMs);
  }

  private reportLeader(): void {
    const leader = this.views.find((view) => view.role === 'leader')?.name;
    if (leader === undefined || leader === this.leader || this.supervisor.isStopping) return;
    if (this.leader !== '') this.notices.info(`leader changed from ${this.leader} to ${leader}`);
    this.leader = leader;
  }

  private draw(): void {
    if (this.screen === undefined || this.isEnded) return;
    const { state, desired, startedAt } = this.supervisor;
    const model = {
      cluster: state.name,
      tls: state.tls,
      desired,
      uptimeMs: Date.now() - startedAt.getTime(),
      members: this.views,
      footer: FOOTER,
    };
    const { width, color } = this.screen;
    this.screen.show(renderTable(model, { width, color }));
  }
}

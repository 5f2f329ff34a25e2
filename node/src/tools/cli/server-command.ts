// Runs a member as a process: parses flags, sets up logging, and maps signals and failures to exit
// codes.
import { existsSync, writeFileSync } from 'node:fs';
import { isDiskFull, messageOf, printableLines } from '../../foundation/base/index.ts';
import { configOnNode } from '../../operations/kubeadm/startup.ts';
import {
  createLogger,
  feedWatchdog,
  trimMemoryWhenIdle,
  collectYoungBuffers,
  tuneHeapGrowth,
  realWorld,
  notifyServiceManager,
  type RootLogger,
} from '../../foundation/platform/index.ts';
import { OverlayDisk } from '../../foundation/platform/overlay-disk.ts';
import { startedAs } from '../../foundation/platform/process/identity.ts';
import { isReadOnlyCopy } from '../../foundation/platform/process/owner.ts';
import { raiseAtExit } from '../../foundation/platform/process/signals.ts';
import { PodMember } from '../../operations/pod/index.ts';
import {
  ConfigError,
  buildConfig,
  collectFlags,
  dataPaths,
  unknownVariables,
  type Discover,
  type FlagSource,
  type OnFormerFlag,
  type ServerConfig,
} from '../../store/server-flags/index.ts';
import {
  checkConfig,
  claimRestoredData,
  startMember,
  type Member,
} from '../../store/server/index.ts';
import { NotRebuiltError, markerPath } from '../../store/integrity/index.ts';
import { finishRestore } from '../../store/member-data/index.ts';
import { BackendCorruptError } from '../../store/storage/index.ts';
import { applyRootPassword, rootPasswordIn } from './root-password.ts';
import { serverHelp } from './server-help.ts';
import { versionText } from './version.ts';

const EXIT_USAGE = 2;
const EXIT_FAILURE = 1;
/** etcd parses these as plain text, and validates them later. */
const TEXT_IN_ETCD = /^(auto-compaction-mode|log-format|tls-m..-version)$/;
const CLIENT_GRACE_MS = 200;
/** On by default when started as `etcd`, whose command line must stay valid for etcd itself. */
const ON_AS_ETCD = ['keep-cluster-version', 'data-check', 'auto-defragment'];
/** A member that meets the same damage again this soon exits, so that its supervisor backs off. */
const RESTART_LOOP_SECONDS = 60;

interface Settings {
  readonly config: ServerConfig;
  readonly isCheck: boolean;
  /** '' if there is none. */
  readonly rootPassword: string;
}

/** @param environment an image's own entry point passes other variables than the process's */
export async function runServer(
  argv: readonly string[],
  environment: FlagSource['environment'] = process.env,
): Promise<void> {
  const ignored: string[] = [];
  const replaced: string[] = [];
  let emptyFile: string | undefined;
  const former: Parameters<OnFormerFlag>[] = [];
  const read = readConfig({
    argv,
    environment,
    onIgnoredKey: (key) => ignored.push(key),
    onEmptyFile: (path) => (emptyFile = path),
    onIgnoredFlag: (flag) => replaced.push(flag),
    onFormerFlag: (...found) => former.push(found),
  });
  if (read === undefined) return;
  const { config, isCheck } = read;
  const logger = isCheck
    ? createLogger({ level: 'warn', outputs: ['stderr'], format: 'console' })
    : openLog(config);
  if (emptyFile !== undefined) warnOfEmptyFile(logger, emptyFile);
  if (ignored.length > 0)
    logger.warn('ignored unknown or obsolete keys in the configuration file', {
      keys: ignored,
    });
  if (replaced.length > 0)
    logger.warn(
      'ignoring etcd flags and variables because --config-file is set; move them into the file',
      { flags: replaced },
    );
  for (const [flag, successor] of former) {
    if (successor === undefined)
      logger.warn('ignoring a flag of an earlier etcd version', { flag });
    else logger.warn('translated a flag of an earlier etcd version', { flag, successor });
  }
  for (const name of unknownVariables(environment))
    logger.warn('ignoring an unknown environment variable', { 'environment-variable': name });
  if (config.inertFlags.length > 0)
    logger.warn('ignoring flags that have no effect', { flags: config.inertFlags });
  if (isCheck) return exitAfterCheck(config, logger);
  tuneHeapGrowth();
  collectYoungBuffers();
  void trimMemoryWhenIdle();
  feedWatchdog();
  const lifecycle = new ProcessLifecycle(config, logger);
  try {
    lifecycle.running = await startIn(config, logger, lifecycle, read.rootPassword);
  } catch (error) {
    lifecycle.failToStart(error);
  }
}

async function exitAfterCheck(config: ServerConfig, logger: RootLogger): Promise<never> {
  try {
    await checkConfig(config, logger);
  } catch (error) {
    process.stderr.write(`binnacle: ${printableLines(messageOf(error))}\n`);
    process.exit(EXIT_FAILURE);
  }
  process.stdout.write('the configuration is valid\n');
  process.exit(0);
}

/** Not an error, because etcd also starts. */
function warnOfEmptyFile(logger: RootLogger, path: string): void {
  if (path === '')
    logger.warn(
      'no configuration file is read because --config-file is empty; TLS is off unless flags or variables enable it',
    );
  else
    logger.warn(
      "the configuration file has no settings; using etcd's defaults, which do not enable TLS",
      { path },
    );
}

function openLog(config: ServerConfig): RootLogger {
  try {
    return createLogger({
      level: config.logLevel,
      outputs: config.logOutputs,
      format: config.logFormat,
      rotation: config.logRotation,
    });
  } catch (error) {
    const reason = messageOf(error);
    process.stderr.write(`binnacle: --log-outputs: ${reason}\n`);
    process.exit(EXIT_FAILURE);
  }
}

async function startIn(
  config: ServerConfig,
  logger: RootLogger,
  lifecycle: ProcessLifecycle,
  rootPassword: string,
): Promise<{ stop(): Promise<void> }> {
  const onFatal = (error: unknown): void => lifecycle.fail(error);
  if (config.kubernetes !== undefined) {
    const member = new PodMember(config, logger, onFatal, process.env, async (deps) =>
      (await import('../../operations/standby/in-pod.ts')).standbyRoles(deps),
    );
    await member.start();
    return member;
  }
  await claimRestoredData(config.dataDir, config.name, logger);
  await finishRestore({ world: realWorld(), logger, dataDir: config.dataDir });
  const end = {
    onFatal,
    onRemoved: () => lifecycle.removed(),
    onRestore: () => lifecycle.replace(),
    onQuarantined: () => lifecycle.replace(),
  };
  // Loaded on demand, because the gRPC client costs memory and only token discovery needs it.
  const discover: Discover = async (...asked) =>
    (await import('./token-discovery.ts')).joinByToken(...asked);
  const beforeServing = async (member: Member): Promise<boolean> => {
    if (rootPassword !== '') await applyRootPassword(member, rootPassword);
    return true;
  };
  const isReadOnly = isReadOnlyCopy();
  const disk = isReadOnly ? new OverlayDisk() : undefined;
  return startMember(config, logger, end, {
    discover,
    beforeOpening: configOnNode,
    beforeServing,
    isReadOnly,
    disk,
  });
}

/** Returns undefined after printing the help or the version. */
function readConfig(source: FlagSource): Settings | undefined {
  try {
    const values = collectFlags(source);
    const isCheck = values.get('check-config') === 'true';
    if (isCheck && (values.has('help') || values.get('version') === 'true'))
      throw new ConfigError('a member does not start with --help or --version; remove that flag');
    if (values.has('help')) {
      process.stdout.write(serverHelp());
      return undefined;
    }
    if (values.get('version') === 'true') {
      process.stdout.write(versionText());
      return undefined;
    }
    const defaults = (startedAs() === 'etcd' ? ON_AS_ETCD : []).map(
      (flag) => [flag, 'true'] as const,
    );
    const config = buildConfig(new Map([...defaults, ...values]));
    const rootPassword = rootPasswordIn(source.environment);
    // The jobs and the reconciler would be locked out.
    if (rootPassword !== '' && config.kubernetes !== undefined)
      throw new ConfigError(
        "ETCD_ROOT_PASSWORD does not apply to the pods of Binnacle's chart. Remove it, and declare `clients` to require authentication",
      );
    return { config, isCheck, rootPassword };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    process.stderr.write(`binnacle: ${printableLines(error.message)}\n`);
    process.exit(startedAs() === 'etcd' ? statusOfEtcd(error, source.argv) : EXIT_USAGE);
  }
}

/** etcd exits with status 2 only if Go's flag package rejects the command line. */
function statusOfEtcd({ malformedFlag: flag = '' }: ConfigError, argv: readonly string[]): number {
  const isTyped = argv.some((word) => /^--?([^=]+)/.exec(word)?.[1] === flag);
  return isTyped && !TEXT_IN_ETCD.test(flag) ? EXIT_USAGE : EXIT_FAILURE;
}

/** Handles every way in which the process exits. */
class ProcessLifecycle {
  running: { stop(): Promise<void>; prepareRestart?(graceMs: number): Promise<void> } | undefined;
  private readonly config: ServerConfig;
  private readonly logger: RootLogger;
  private readonly startedDamaged: boolean;
  private ending = false;

  constructor(config: ServerConfig, logger: RootLogger) {
    this.config = config;
    this.logger = logger;
    this.startedDamaged = existsSync(markerPath(dataPaths(config), 'unreadable'));
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.on(signal, () => {
        logger.info('stopping because of a signal', { signal: signal.toLowerCase() });
        this.end(signal);
      });
    }
    process.on('uncaughtException', (error) => this.fail(error));
    process.on('unhandledRejection', (error) => this.fail(error));
  }

  /**
   * Removal from the cluster is intentional, so it exits successfully and should not trigger a
   * restart.
   */
  removed(): void {
    this.logger.warn(
      'the member has been permanently removed from the cluster; the data-dir used by this member must be removed',
    );
    this.end();
  }

  /**
   * After a restore or a quarantine, all in-memory state is obsolete, so the process re-executes
   * itself under the same PID.
   */
  replace(): void {
    if (this.ending) return;
    // Otherwise requests in flight and the last audit records would be lost.
    const prepared = this.running?.prepareRestart?.(CLIENT_GRACE_MS) ?? Promise.resolve();
    void prepared.finally(() => this.reexec());
  }

  private reexec(): void {
    const { execPath, execArgv, argv, argv0 } = process;
    const args = [argv0, ...execArgv, ...argv.slice(1)];
    if (process.execve !== undefined) process.execve(execPath, args, process.env);
    process.exit(EXIT_FAILURE);
  }

  /** The member failed to start. */
  failToStart(error: unknown): void {
    const reason = messageOf(error);
    this.logger.fatal('discovery failed or the member cannot start', { error: reason });
    if (process.stderr.isTTY) process.stderr.write(`binnacle: ${printableLines(reason)}\n`);
    process.exit(EXIT_FAILURE);
  }

  /** State can no longer be trusted, so log the reason and exit without any cleanup that writes. */
  fail(error: unknown): void {
    if (this.ending && this.running === undefined) return;
    const reason = messageOf(error);
    if (isDiskFull(error)) {
      this.logger.fatal(
        'disk is full; stopping to avoid partial writes. Free up space and restart the member; acknowledged writes are intact',
        { error: reason },
      );
    } else if (error instanceof BackendCorruptError) {
      this.damaged(reason);
    } else if (error instanceof NotRebuiltError) {
      this.failToStart(error);
    } else {
      const stack = error instanceof Error ? error.stack : undefined;
      this.logger.fatal('stopping after an unrecoverable error', {
        error: reason,
        stacktrace: stack,
      });
    }
    process.exit(EXIT_FAILURE);
  }

  /** A log entry needs a damaged page. The start that follows rebuilds the database if it can. */
  private damaged(cause: string): void {
    const { config, logger } = this;
    const marker = markerPath(dataPaths(config), 'unreadable');
    try {
      writeFileSync(marker, '');
    } catch (error) {
      logger.warn('failed to mark the database as damaged', { error: messageOf(error) });
    }
    const isLoop = this.startedDamaged && process.uptime() < RESTART_LOOP_SECONDS;
    if (config.dataCheck && !isLoop && !this.ending) {
      logger.error('restarting to rebuild the damaged database', { error: cause });
      this.reexec();
    }
    logger.fatal('stopping, because the member cannot continue without a damaged page', {
      error: cause,
    });
  }

  private end(signal?: NodeJS.Signals): void {
    if (this.ending) return;
    this.ending = true;
    void notifyServiceManager('STOPPING=1', this.logger);
    const stopped = this.running?.stop() ?? Promise.resolve();
    stopped.then(
      () => {
        if (signal !== undefined && startedAs() === 'etcd') raiseAtExit(signal);
        process.exit(0);
      },
      (error: unknown) => this.fail(error),
    );
  }
}

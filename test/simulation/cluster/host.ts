// A machine. Its disk and clock outlive its processes.
import type { LogFields, Logger, MemberId } from '../../../node/src/foundation/base/index.ts';
import { buildConfig } from '../../../node/src/store/server-flags/index.ts';
import type { Member } from '../../../node/src/store/server/index.ts';
import type { MemberObserver, StopReason } from '../checks/observer.ts';
import { SimDisk } from '../disk/sim-disk.ts';
import type { DiskRates, Scenario } from '../scenario.ts';
import { MachineClock } from '../world/clock.ts';
import type { Network } from '../world/network.ts';
import type { SimRandom } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { Trace } from '../world/trace.ts';
import { clientUrlOf, peerUrlOf, type Directory } from './directory.ts';
import { SimProcess, type ProcessParts } from './process.ts';

export const DATA_DIR = '/data';
export const DATABASE = `${DATA_DIR}/member/snap/db`;

/** What all machines share. */
export interface Surroundings {
  readonly scheduler: Scheduler;
  readonly network: Network;
  readonly trace: Trace;
  readonly random: SimRandom;
  readonly observer: MemberObserver;
  readonly directory: Directory;
  readonly diskRates: () => DiskRates;
  readonly checkpointFromBytes?: number | undefined;
  readonly limits?: Scenario['limits'];
  interruptsSnapshots(): boolean;
  isAnyRotten(): boolean;
  /** Called when a process exits on its own. */
  onEnd(host: Host, how: StopReason, reason: string): void;
}

export interface HostOptions {
  readonly name: string;
  readonly driftPpm: number;
  readonly wallOffsetMs: number;
  readonly flags: Readonly<Record<string, string>>;
  readonly version: string;
}

/** How a member without data finds its cluster. */
export interface Entry {
  readonly initialCluster: string;
  readonly state: 'new' | 'existing';
  readonly token: string;
  readonly forceNewCluster?: boolean;
}

export class Host {
  readonly name: string;
  readonly disk: SimDisk;
  readonly clock: MachineClock;
  process: SimProcess | undefined;
  /** How it joins a cluster when its disk is empty. */
  entry: Entry | undefined;
  /** Flags that the operator has overridden. */
  changedFlags: Readonly<Record<string, string>> = {};
  /** The operator does not promote its member. */
  staysLearner = false;
  /** Whether its kernel responds. */
  isPowered = true;
  /** Its database may have a damaged page, so it may be rebuilt; see faults/rot.ts. */
  isDamaged = false;
  /** It may serve a wrong value; see faults/silent-rot.ts. */
  isRotten = false;
  beforeOpening: ProcessParts['beforeOpening'];
  beforeServing: ProcessParts['beforeServing'];
  onOpened: ProcessParts['onOpened'] | undefined;
  onQuarantined: (() => void) | undefined;
  onLogged: ((message: string) => void) | undefined;
  private status: Member['replica']['status'] | undefined;
  private incarnation = 0;
  private endListeners: (() => void)[] = [];
  private readonly options: HostOptions;
  private readonly around: Surroundings;
  private readonly random: SimRandom;

  constructor(options: HostOptions, around: Surroundings) {
    this.name = options.name;
    this.options = options;
    this.around = around;
    this.random = around.random.fork(options.name);
    this.clock = new MachineClock(around.scheduler, options.driftPpm, options.wallOffsetMs);
    this.disk = new SimDisk({
      name: options.name,
      scheduler: around.scheduler,
      random: this.random.fork('disk'),
      trace: around.trace,
      rates: around.diskRates,
    });
  }

  /** The voters according to its member, which may have stopped since. */
  get votersLastSeen(): ReadonlySet<MemberId> {
    return this.status?.voters ?? new Set();
  }

  /** Starts the member from the current disk. */
  start(): void {
    if (this.process !== undefined) return;
    const { around, entry } = this;
    if (entry === undefined) return;
    this.isPowered = true;
    const incarnation = ++this.incarnation;
    this.note('start', `start ${incarnation}`);
    this.process = new SimProcess({
      ...around,
      host: this.name,
      incarnation,
      config: buildConfig(this.flagsFor(entry)),
      version: this.options.version,
      disk: this.disk,
      machine: this.clock,
      random: this.random.fork(`process ${incarnation}`),
      logger: this.logger(),
      isRotten: () => this.isRotten,
      isDamaged: () => this.isDamaged,
      beforeOpening: this.beforeOpening,
      beforeServing: this.beforeServing,
      onOpened: (process, member) => {
        this.status = member.replica.status;
        this.onOpened?.(process, member);
      },
      onEnd: (how, reason) => {
        this.process = undefined;
        this.disk.killed();
        this.tellEnd();
        this.note('stop', `${how}: ${firstLine(reason)}`);
        around.observer.stopped(this.name, incarnation, how, reason);
        around.onEnd(this, how, reason);
      },
    });
  }

  /** kill -9, or the power fails. */
  kill(how: 'process' | 'power'): void {
    const { process } = this;
    process?.end(how !== 'power');
    this.process = undefined;
    this.isPowered = how !== 'power';
    if (how === 'power') this.disk.powerFailed();
    else this.disk.killed();
    this.tellEnd();
    if (process === undefined) return;
    this.note('crash', how === 'power' ? 'power failure' : 'killed');
    const reason = how === 'power' ? 'power' : 'crash';
    this.around.observer.stopped(this.name, process.incarnation, reason);
  }

  /** Calls `ended` once when the current process exits for any reason. */
  onProcessEnd(ended: () => void): void {
    this.endListeners.push(ended);
  }

  /** SIGSTOP, and SIGCONT later. */
  pauseFor(durationMs: number): void {
    this.process?.clock.pauseFor(durationMs);
  }

  private tellEnd(): void {
    const listeners = this.endListeners;
    this.endListeners = [];
    for (const listener of listeners) listener();
  }

  private flagsFor(entry: Entry): Map<string, string> {
    const flags: Record<string, string> = {
      name: this.name,
      'data-dir': DATA_DIR,
      'listen-peer-urls': 'http://0.0.0.0:2380',
      'initial-advertise-peer-urls': peerUrlOf(this.name),
      'listen-client-urls': 'http://0.0.0.0:2379',
      'advertise-client-urls': clientUrlOf(this.name),
      'initial-cluster': entry.initialCluster,
      'initial-cluster-state': entry.state,
      'initial-cluster-token': entry.token,
      ...(entry.forceNewCluster === true ? { 'force-new-cluster': 'true' } : {}),
      ...this.options.flags,
      ...this.changedFlags,
    };
    return new Map(Object.entries(flags));
  }

  private logger(): Logger {
    const log =
      (level: string) =>
      (message: string, fields: LogFields = {}): void => {
        this.note('log', `${level}: ${message}${detailOf(fields)}`);
        this.onLogged?.(message);
      };
    return { debug() {}, info: log('info'), warn: log('warn'), error: log('error') };
  }

  private note(kind: 'start' | 'stop' | 'crash' | 'log', text: string): void {
    this.around.trace.add(this.around.scheduler.nowMs, this.name, kind, text);
  }
}

const firstLine = (text: string): string => text.split('\n', 1)[0] ?? '';

function detailOf(fields: LogFields): string {
  const shown = Object.entries(fields).map(([name, value]) => `${name}=${shortText(value)}`);
  return shown.length === 0 ? '' : ` (${shown.join(' ')})`;
}

function shortText(value: unknown): string {
  if (Array.isArray(value)) return value.map(String).join(',');
  return String(value).slice(0, 200);
}

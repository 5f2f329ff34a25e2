// Injects each planned fault when it is due and the cluster should survive it, and ends all faults
// at the end. Restarts processes that exit, like a supervisor.
import type { FaultObserver, StopReason } from '../checks/observer.ts';
import type { Host } from '../cluster/host.ts';
import { DAMAGED, QUARANTINED } from '../cluster/process.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { FaultKind, PlannedFault, Scenario } from '../scenario.ts';
import type { Network } from '../world/network.ts';
import type { SimRandom } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { Trace } from '../world/trace.ts';
import { diskFaults } from './disk-faults.ts';
import { machineFaults } from './machine-faults.ts';
import { memberFaults } from './member-faults.ts';
import { networkFaults } from './network-faults.ts';
import type { Operator } from './operator.ts';
import { outage } from './outages.ts';
import { STRICT_VOUCHING } from './profiles.ts';
import { rot } from './rot.ts';
import { silentRot } from './silent-rot.ts';
import { slowDisk } from './slow-disk.ts';

const RESTART_MS = 1_000;
/**
 * Faults allowed on other members while one returns with a stale or empty disk, and waits for all of
 * its peers.
 */
const HARMLESS_WHEN_STRICT: ReadonlySet<FaultKind> = new Set<FaultKind>([
  ...([
    'partition',
    'cut',
    'cutOneWay',
    'cutClients',
    'slowNetwork',
    'interruptSnapshots',
  ] as const),
  ...(['kill', 'power', 'crashAt', 'pause', 'clockJump', 'moveLeader'] as const),
]);

const LOSES_STATE: readonly FaultKind[] = ['wipe', 'rollback', 'corrupt', 'rot', 'restore'];

/** The error of an empty member whose --initial-cluster is out of date. */
const OUTDATED_ENTRY = 'error validating peerURLs';
/** The error of an empty member that cannot reach any peer. */
const NOBODY_THERE = 'cannot fetch cluster info';
/** The operator replaces a member that rejects its data this many times in a row. */
const REFUSALS = 2;

export interface NemesisParts {
  readonly scenario: Scenario;
  readonly cluster: SimCluster;
  readonly network: Network;
  readonly scheduler: Scheduler;
  readonly random: SimRandom;
  readonly trace: Trace;
  readonly observer: FaultObserver;
  readonly operator: Operator;
  /** Names of the clients on the network. */
  readonly clients: readonly string[];
  /** Called when a process exits and no injected fault explains it. */
  readonly unexpectedEnd: (host: string, reason: string) => void;
  readonly violated: (check: string, text: string) => void;
}

/**
 * Injects one kind of fault. Returns a description, or undefined if it is not possible or safe now.
 */
export type FaultMaker = (fault: PlannedFault, nemesis: Nemesis) => string | undefined;

const MAKERS: Readonly<Record<FaultKind, FaultMaker>> = {
  ...networkFaults,
  ...machineFaults,
  ...diskFaults,
  ...memberFaults,
  outage,
  rot,
  silentRot,
  slowDisk,
};

export class Nemesis {
  readonly parts: NemesisParts;
  /** The number of faults injected, by kind. */
  readonly counts: Record<string, number> = {};
  /** The host that has lost durable data. No other fault is injected until it has recovered. */
  damaged: Host | undefined;
  /** The number of active partitions, slow links and pauses. */
  disturbances = 0;
  /** An outage must last for as long as it is being probed. */
  probing: Promise<void> | undefined;
  private readonly excused = new Set<string>();
  private readonly refusals = new Map<string, number>();
  private calm = false;
  readonly isStrict: boolean;
  /** Whether every peer of the damaged host has evidence of its loss. */
  isDamageEvident = false;

  constructor(parts: NemesisParts) {
    this.parts = parts;
    const [name, value] = Object.entries(STRICT_VOUCHING)[0]!; // it is a constant with one flag
    const { flags } = parts.scenario;
    this.isStrict = flags.length > 0 && flags.every((those) => those[name] === value);
  }

  /** Schedules all faults relative to now. */
  start(): void {
    for (const host of this.parts.cluster.hosts)
      host.onLogged = (message) => this.checkLoss(host, message);
    for (const fault of this.parts.scenario.faults)
      this.parts.scheduler.after(fault.atMs, () => this.make(fault));
  }

  /**
   * Ends all faults and restarts stopped members. Resolves when all expected members are serving.
   */
  async endFaults(): Promise<void> {
    const { network, cluster, scheduler, operator } = this.parts;
    await this.probing;
    this.calm = true;
    network.mendAll();
    cluster.interruptsSnapshots = false;
    for (const { disk } of cluster.hosts) {
      disk.forgetCrash();
      disk.setCapacity(undefined);
    }
    const isDamaged = () =>
      this.damaged !== undefined || cluster.hosts.some((one) => one.isDamaged);
    while (isDamaged() || operator.isBusy || !this.allServe()) {
      // Do not start hosts that the operator is working on.
      if (!operator.isBusy) for (const host of cluster.hosts) host.start();
      await scheduler.pause(100);
    }
  }

  get isCalm(): boolean {
    return this.calm;
  }

  /** Machines whose members are part of the cluster. */
  memberHosts(): Host[] {
    return this.parts.cluster.hosts.filter((host) => host.entry !== undefined);
  }

  /** Includes the learners that are about to be promoted. */
  voterHosts(): Host[] {
    return this.memberHosts().filter(({ staysLearner }) => !staysLearner);
  }

  allServe(): boolean {
    return this.memberHosts().every(({ process }) => process?.isServing === true);
  }

  /** The machine that a fault targets. */
  target({ target = 'any' }: PlannedFault): Host | undefined {
    const { cluster, random } = this.parts;
    const members = this.memberHosts();
    if (typeof target === 'number') return cluster.hosts[target];
    const leader = cluster.leader();
    if (target === 'leader' && leader !== undefined) return leader;
    const others = target === 'follower' ? members.filter((one) => one !== leader) : members;
    return others.length === 0 ? undefined : random.pick(others);
  }

  /** Whether an injected fault explains errors from the host's member. */
  isExcused(host: string): boolean {
    return this.excused.has(host);
  }

  /** Allows the host's process to exit from now on. */
  excuse(host: Host): void {
    this.excused.add(host.name);
  }

  /**
   * Whether one member may lose durable data: either all others are healthy and up to date, or its
   * stale-disk check does not time out.
   */
  mayDamage(host: Host, kind?: FaultKind, isEvident = false): boolean {
    if (this.calm || this.damaged !== undefined) return false;
    const isAmnesia = kind === 'wipe' || kind === 'rollback';
    if ((this.isStrict || isEvident) && isAmnesia) return !this.parts.operator.isBusy;
    if (this.disturbances > 0) return false;
    if (this.parts.operator.isBusy || !this.allServe() || this.voterHosts().length < 3)
      return false;
    const others = this.memberHosts().filter((one) => one !== host);
    const positions = others.map(({ process }) => process?.member?.raft());
    const newest = Math.max(...positions.map((one) => one?.commitIndex ?? 0));
    return positions.every((one) => one !== undefined && one.appliedIndex >= newest);
  }

  /** Calls `end` after the duration. */
  during(durationMs: number, end: () => void): void {
    this.disturbances++;
    this.parts.scheduler.after(durationMs, () => {
      this.disturbances--;
      end();
    });
  }

  /** Restarts the host after the delay, unless it is already running. */
  startLater(host: Host, afterMs: number): void {
    this.parts.scheduler.after(afterMs, () => host.start());
  }

  say(text: string): void {
    const { trace, scheduler } = this.parts;
    trace.add(scheduler.nowMs, 'faults', 'fault', text);
  }

  /** Called when a process exits on its own. */
  ended(host: Host, how: StopReason, reason: string): void {
    if (how === 'stop' && this.damaged === host) {
      // The disk was rolled back to a member that has since been removed, so the current member is
      // lost.
      this.parts.operator.replace(host);
      return;
    }
    if (how === 'stop') {
      // The member was removed, so the machine is free for another.
      host.entry = undefined;
      host.disk.wipe();
      return;
    }
    if (reason === QUARANTINED || reason.startsWith(DAMAGED)) {
      if (!host.isDamaged) this.parts.violated('falseCorruption', `${host.name}: ${reason}`);
      if (reason === QUARANTINED) host.onQuarantined?.();
      this.startLater(host, RESTART_MS);
      return;
    }
    const { operator } = this.parts;
    if (reason.includes(OUTDATED_ENTRY) && !operator.isBusy) {
      operator.enterAgain(host);
      return;
    }
    // Also possible if the contacted peer was behind, or the operator has not finished.
    if (reason.includes(OUTDATED_ENTRY) || reason.includes(NOBODY_THERE)) {
      this.startLater(host, RESTART_MS);
      return;
    }
    const isDamaged = this.damaged === host;
    if (!isDamaged && !this.excused.has(host.name)) this.parts.unexpectedEnd(host.name, reason);
    const refusals = (this.refusals.get(host.name) ?? 0) + 1;
    this.refusals.set(host.name, refusals);
    if (isDamaged && refusals >= REFUSALS) {
      operator.replace(host);
      return;
    }
    this.startLater(host, RESTART_MS);
  }

  /** Waits until the damaged member is serving and has caught up. */
  watchDamaged(): void {
    const host = this.damaged;
    if (host === undefined) return;
    const { operator, scheduler, cluster } = this.parts;
    const own = host.process?.member?.raft();
    const leads = cluster.leader()?.process?.member?.raft();
    const isWhole =
      host.process?.isServing === true &&
      !operator.isBusy &&
      own !== undefined &&
      leads !== undefined &&
      own.appliedIndex >= leads.commitIndex;
    if (isWhole) {
      this.say(`${host.name} is whole again`);
      this.damaged = undefined;
      this.isDamageEvident = false;
      this.refusals.delete(host.name);
      this.excused.delete(host.name);
    } else scheduler.after(200, () => this.watchDamaged());
  }

  /** A member that believes it has lost entries ends a term, or waits for all of its peers. */
  private checkLoss(host: Host, message: string): void {
    if (!message.includes('has lost acknowledged entries')) return;
    if (!LOSES_STATE.some((kind) => kind in this.counts))
      this.parts.violated('falseLoss', `${host.name}: ${message}`);
  }

  private make(fault: PlannedFault): void {
    if (this.calm || this.parts.operator.isRestoring) return;
    const isHarmless =
      (this.isStrict || this.isDamageEvident) && HARMLESS_WHEN_STRICT.has(fault.kind);
    if (this.damaged !== undefined && !isHarmless) return;
    const text = MAKERS[fault.kind](fault, this);
    if (text === undefined) return;
    this.counts[fault.kind] = (this.counts[fault.kind] ?? 0) + 1;
    this.say(`${fault.kind}: ${text}`);
    this.parts.observer.fault(fault.kind, text);
  }
}

// Stops a recovering member after one disk operation, starts it again with the same flags, and
// checks that the cluster returns to health with every acknowledged write.
import { messageOf } from '../../../node/src/foundation/base/index.ts';
import type { Host } from '../cluster/host.ts';
import { finalStates } from '../final-states.ts';
import { memberOn } from '../testing/story.ts';
import { Trial, keysOn, type TrialOptions } from './trial.ts';

/** Longer than the default --vouch-timeout and an election. */
const CUT_OFF_MS = 5_000;
const WRITE_INTERVAL_MS = 250;

export interface Recovery extends Omit<TrialOptions, 'seed'> {
  /** Leads a healthy cluster to the moment before the recovery. */
  prepare(trial: Trial): Promise<PreparedRecovery>;
}

export interface PreparedRecovery {
  /** The host that recovers, and is interrupted. */
  readonly host: Host;
  /**
   * A peer that lacks acknowledged writes. Being cut off ends with a period in which the host
   * reaches only this peer, so that a host that has forgotten the writes would elect it.
   */
  readonly laggingPeer?: Host;
  begin(): void;
  isOver(): boolean;
  /** Called when the host has stopped, before it starts again. */
  onInterrupted?(): void;
  /** Called when all links work again. */
  onReconnected?(): void;
  /** Checks what is specific to this recovery, once the cluster is healthy again. */
  check?(): void;
}

export interface Interruption {
  readonly seed: number;
  /** The first change to the disk is 1. */
  readonly afterOperation: number;
  readonly how: 'process' | 'power';
  readonly peers: 'reachable' | 'cut off';
}

/**
 * Resolves with false if the recovery has fewer operations.
 * @throws Error that names the interruption and the violated invariant
 */
export async function interrupt(recovery: Recovery, interruption: Interruption): Promise<boolean> {
  const { seed, afterOperation, how, peers } = interruption;
  const trial = new Trial({ ...recovery, seed });
  let operation = 'none';
  try {
    await trial.startAll();
    const prepared = await recovery.prepare(trial);
    const { host } = prepared;
    let isInterrupted = false;
    const stop = (): void => {
      isInterrupted = true;
      host.disk.observe(() => {});
      host.kill(how);
    };
    host.disk.observe((kind, path) => (operation = `${kind} ${path}`));
    host.disk.crashAt(afterOperation, stop, 'after');
    prepared.begin();
    await trial.until('the recovery has ended', () => isInterrupted || prepared.isOver());
    if (!isInterrupted) return false;
    prepared.onInterrupted?.();
    if (peers === 'cut off') await startCutOff(trial, prepared);
    prepared.onReconnected?.();
    await checkRecovered(trial, prepared);
    // A member that was killed may have relied on changes that were only in the page cache.
    host.kill('power');
    await checkRecovered(trial, prepared);
    return true;
  } catch (error) {
    const where = `after operation ${afterOperation} (${operation})`;
    const cause = how === 'power' ? 'a power failure' : 'a kill';
    const text = `${cause} ${where}, peers ${peers}, seed ${seed}: ${messageOf(error)}`;
    throw new Error(text, { cause: error });
  }
}

async function startCutOff(trial: Trial, { host, laggingPeer }: PreparedRecovery): Promise<void> {
  const { cluster } = trial;
  const stopWriting = trial.keepWriting(WRITE_INTERVAL_MS, () => [host, laggingPeer ?? host]);
  trial.isolate([host]);
  if (laggingPeer !== undefined) trial.isolate([laggingPeer]);
  host.start();
  await trial.forMs(CUT_OFF_MS);
  cluster.network.mendAll();
  if (laggingPeer !== undefined) {
    trial.isolate([host, laggingPeer]);
    laggingPeer.start();
    await trial.forMs(CUT_OFF_MS);
    cluster.network.mendAll();
  }
  stopWriting();
}

async function checkRecovered(trial: Trial, prepared: PreparedRecovery): Promise<void> {
  await trial.startAll();
  await trial.until('the recovery has ended', () => prepared.isOver());
  await writeThrough(trial, prepared.host);
  await trial.until('all members have caught up', () => trial.isSettled);
  prepared.check?.();
  for (const host of trial.memberHosts) {
    const keys = keysOn(memberOn(host));
    const lost = [...trial.acknowledged].filter((key) => !keys.has(key));
    if (lost.length > 0) throw new Error(`${host.name} has lost ${lost.join(', ')}`);
  }
  const names = new Set(trial.memberHosts.map(({ name }) => name));
  const states = await trial.result(finalStates(trial.cluster));
  const hashes = states
    .filter(({ host }) => names.has(host))
    .map(({ clusterId, revision, hash }) => `${clusterId} ${revision} ${hash}`);
  if (new Set(hashes).size > 1) throw new Error(`the members differ: ${hashes.join(', ')}`);
}

/** A write may fail once, because a rejoining member can end the leader's term. */
async function writeThrough(trial: Trial, host: Host): Promise<void> {
  if (await trial.result(trial.write(host))) return;
  await trial.startAll();
  if (!(await trial.result(trial.write(host)))) throw new Error(`${host.name} accepts no writes`);
}

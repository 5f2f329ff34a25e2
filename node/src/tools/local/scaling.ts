// Executes the steps chosen by plan.ts.
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { syncDirectory } from './files.ts';
import { peerUrl } from './member-flags.ts';
import type { Notices } from './notices.ts';
import type { MemberView, Observer } from './observer.ts';
import type { Paths } from './paths.ts';
import { nextStep, type Step } from './plan.ts';
import { checkPorts } from './ports.ts';
import { newMember, writeState, type ClusterState, type MemberState } from './state.ts';

/** The part of the supervisor that scaling uses. */
export interface ScalingHost {
  readonly paths: Paths;
  readonly notices: Notices;
  readonly observer: Observer;
  readonly state: ClusterState;
  readonly desired: number;
  poll(withRates: boolean): Promise<MemberView[]>;
  isRunning(name: string): boolean;
  startMember(member: MemberState): Promise<void>;
  /** Prevents a restart when a member exits because it was removed. */
  expectEnd(name: string, expected: boolean): void;
  stopMember(name: string): Promise<void>;
}

/**
 * Executes the next step, if any.
 * @returns false if the cluster is already in the desired state
 * @throws Error if a call fails; the step can safely be retried
 */
export async function scaleOnce(host: ScalingHost): Promise<boolean> {
  const { state, observer } = host;
  const leader = (await host.poll(false)).find(({ role }) => role === 'leader');
  if (leader?.status === undefined) throw new Error('the cluster has no leader');
  const { members: cluster } = await observer.client(state, leader.name).cluster.list();
  const isLeaving = state.members.some(({ phase }) => phase === 'leaving');
  const step = nextStep({
    desired: host.desired,
    members: state.members,
    cluster,
    leaderId: leader.status.leader,
    damaged: isLeaving ? await observer.damaged(state) : [],
    peerUrlOf: (member) => peerUrl(state, member),
  });
  await execute(host, step, leader.name);
  return step.kind !== 'none';
}

async function execute(host: ScalingHost, step: Step, leader: string): Promise<void> {
  const { state, paths, notices, observer } = host;
  const { cluster } = observer.client(state, leader);
  switch (step.kind) {
    case 'none':
      return;
    case 'prepare': {
      const member = newMember(state, step.ordinal, 'joining');
      await checkPorts(state, [member]);
      moveToRemoved(paths, member.name);
      // The key of an earlier member of this name may have missed a rotation.
      fs.rmSync(paths.keyFile(member.name), { force: true });
      state.members.push(member);
      writeState(paths, state);
      notices.info(`${member.name} is joining as a learner`);
      return;
    }
    case 'add':
      await cluster.addLearner([peerUrl(state, step.member)]);
      await host.startMember(step.member);
      return;
    case 'promote':
      if (!host.isRunning(step.member.name)) await host.startMember(step.member);
      await cluster.promote(step.id);
      setPhase(host, step.member, 'member');
      notices.done(`${step.member.name} has caught up and is now a voter: ${countText(state)}`);
      return;
    case 'joined':
      if (!host.isRunning(step.member.name)) await host.startMember(step.member);
      setPhase(host, step.member, 'member');
      return;
    case 'leave':
      setPhase(host, step.member, 'leaving');
      notices.info(`${step.member.name} is leaving the cluster`);
      return;
    case 'remove':
      await remove(host, step, leader);
      return;
    case 'clear':
      await clear(host, step.member);
      return;
  }
}

async function remove(
  host: ScalingHost,
  step: Extract<Step, { kind: 'remove' }>,
  leader: string,
): Promise<void> {
  const { state, observer, notices } = host;
  const { cluster, maintenance } = observer.client(state, leader);
  if (step.successor !== undefined) {
    notices.info(`${step.member.name} is transferring leadership first`);
    await maintenance.moveLeader(step.successor);
    return; // the next step finds the new leader
  }
  host.expectEnd(step.member.name, true);
  try {
    await cluster.remove(step.id);
  } catch (error) {
    host.expectEnd(step.member.name, false);
    throw error;
  }
}

async function clear(host: ScalingHost, member: MemberState): Promise<void> {
  const { state, paths, notices, observer } = host;
  if (member.phase !== 'leaving') setPhase(host, member, 'leaving');
  await host.stopMember(member.name);
  observer.forget(member.name);
  const directory = moveToRemoved(paths, member.name);
  state.members.splice(state.members.indexOf(member), 1);
  writeState(paths, state);
  const kept =
    directory === undefined ? '' : `; its data is kept in .binnacle/removed/${basename(directory)}`;
  notices.done(`${member.name} was removed and stopped: ${countText(state)}${kept}`);
}

/** Moves a removed member's data away, so that its name can be reused. */
export function moveToRemoved(paths: Paths, name: string): string | undefined {
  const dataDir = paths.dataDir(name);
  if (!fs.existsSync(dataDir)) return undefined;
  fs.mkdirSync(paths.removed, { recursive: true, mode: 0o700 });
  const stamp = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
  let target = join(paths.removed, `${name}-${stamp}`);
  for (let n = 2; fs.existsSync(target); n++) target = join(paths.removed, `${name}-${stamp}-${n}`);
  fs.renameSync(dataDir, target);
  syncDirectory(paths.removed);
  syncDirectory(paths.members);
  return target;
}

function setPhase(host: ScalingHost, member: MemberState, phase: MemberState['phase']): void {
  member.phase = phase;
  writeState(host.paths, host.state);
}

function countText(state: ClusterState): string {
  const count = state.members.length;
  return count === 1 ? '1 member' : `${count} members`;
}

// Opens a member from its data directory. Shared by real and simulated processes.
import { join } from 'node:path';
import { EtcdError, formatId, isEtcdError, pause } from '../../foundation/base/index.ts';
import {
  openOrRebuild,
  assertNotDiverged,
  LandmarkFile,
  PositionFile,
} from '../integrity/index.ts';
import { FIRST_ELECTED_TERM } from '../raft/index.ts';
import { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { signedTokensOf } from './member/client-identity.ts';
import { bootstrap } from './data-dir/open-data-dir.ts';
import type { DataDirOptions } from './data-dir/stores.ts';
import type { Bootstrapped, MemberDeps } from './member/member-deps.ts';
import {
  ConfigError,
  dataPaths,
  memberIdOf,
  type Discover,
  type ServerConfig,
} from '../server-flags/index.ts';
import { clusterFromSrv } from './data-dir/discovery-srv.ts';
import { Member } from './member/member.ts';
import type { MemberObservers } from './member/observers.ts';
import { attributesOf } from './tls/own-urls.ts';
import type { PeerCalls } from './peer-api/peer-calls.ts';
import { StateMachine } from './member/state-machine.ts';

const DURABLE_POLL_MS = 10;
const PUBLISH_RETRY_MS = 100;

/** Callbacks that terminate the process. */
export interface MemberExitHooks {
  /** A disk operation or an assertion failed, so the in-memory state cannot be trusted. */
  readonly onFatal: (error: unknown) => void;
  /** The member was removed from the cluster. */
  readonly onRemoved: () => void;
}

export interface OpenMemberOptions extends DataDirOptions {
  readonly end: MemberExitHooks;
  readonly calls: PeerCalls;
  readonly discover?: Discover | undefined;
  readonly onDamaged?: ((reason: string) => void) | undefined;
  readonly onRebuilt?: ((reason: string) => void) | undefined;
  readonly raftLimits?: MemberDeps['raftLimits'];
}

export interface OpenedMember {
  readonly member: Member;
  readonly boot: Bootstrapped;
  /** The lock on the data directory. */
  readonly lock: { release(): Promise<void> };
}

/** What a member is built from, apart from its observers. */
type MemberData = Omit<MemberDeps, 'observers'>;

/** @throws ConfigError, WalCorruptError, NotRebuiltError */
export async function openMember(
  options: OpenMemberOptions,
  observers: MemberObservers = {},
): Promise<OpenedMember> {
  const { config, world } = options;
  const { memberDir, database } = dataPaths(config);
  const signedTokens = signedTokensOf(config.authToken, world.clock);
  await world.disk.makeDirectory(memberDir);
  const lock = await world.disk.lock(join(memberDir, 'lock'), database);
  await assertNotDiverged(world.disk, config);
  const data = await openOrRebuild(options, async () => {
    const closers: (() => Promise<void>)[] = [];
    try {
      return await openData(options, signedTokens, (close) => closers.push(close));
    } catch (error) {
      await Promise.allSettled(closers.map((close) => close()));
      throw error;
    }
  });
  return { member: new Member({ ...data, observers: { ...observers } }), boot: data.boot, lock };
}

async function openData(
  options: OpenMemberOptions,
  signedTokens: ReturnType<typeof signedTokensOf>,
  onOpened: (close: () => Promise<void>) => void,
): Promise<MemberData> {
  const { config, world, logger, end, calls } = options;
  const common = { config, world, logger, onFatal: end.onFatal };
  const boot = await bootstrap({
    ...options,
    onFatal: end.onFatal,
    onOpened,
    peerGet: (url, route) => calls.get(url, route),
    initialCluster: () => initialClusterOf(options),
  });
  const { membership, consistentIndex, log } = boot;
  const state = await StateMachine.open(boot.backend, {
    ...common,
    membership,
    consistentIndex,
    replayTo: log.lastIndex,
  });
  // These checks ran concurrently with building the key index.
  await Promise.all([boot.logConfirmed, boot.backend.confirmed]);
  return {
    ...common,
    boot,
    state,
    signedTokens,
    onRemoved: end.onRemoved,
    raftLimits: options.raftLimits,
    landmarks: await LandmarkFile.open(world.disk, logger, boot),
    positions: await PositionFile.open(world.disk, logger, boot),
    calls,
    promoteOnLeader: (leader, id) => calls.promote(leader, id),
  };
}

/** Returns `name=url,…`. Called only if the member has no data. */
async function initialClusterOf({ config, logger, discover }: OpenMemberOptions): Promise<string> {
  if (config.discoverySrv !== '') return clusterFromSrv(config, logger);
  if (config.discovery === undefined || discover === undefined) return config.initialCluster;
  const { name, advertisePeerUrls, discovery } = config;
  const id = formatId(memberIdOf(advertisePeerUrls, discovery.token));
  const self = advertisePeerUrls.map((url) => `${name}=${url}`).join(',');
  return discover(discovery, { id, self }, logger);
}

/**
 * Publishes this member's name and client URLs through raft. The member is ready once that has been
 * applied.
 */
export async function publish(
  member: Member,
  clientUrls: () => readonly string[],
  stopping: () => boolean,
): Promise<void> {
  const { localId, logger } = member;
  while (!stopping()) {
    try {
      await untilTermIsDurable(member, stopping);
      await member.caughtUp();
      await member.propose(attributesOf(member, clientUrls()));
      // Scripts promote a learner as soon as it is ready. The leader counts only what is on the
      // learner's disk, and entries are applied before they get there.
      const announced = announceStart(member, stopping);
      if (member.membership.isLocalLearner) await announced;
      logger.info('announced the name and client URLs of this member', {
        'local-member-id': formatId(localId),
        'cluster-id': formatId(member.membership.clusterId),
      });
      return;
    } catch (error) {
      if (stopping()) return;
      if (isEtcdError(error, 'RequestTooLarge')) throw cannotAnnounce(member.maxRequestBytes);
      logger.warn('could not announce the name and client URLs of this member', {
        'local-member-id': formatId(localId),
        error: String(error),
      });
      await pause(member.world.clock, PUBLISH_RETRY_MS);
    }
  }
}

/**
 * Client URLs in the member list prove that an empty disk has lost state. They must therefore not be
 * published while a power failure would leave the disk empty.
 * @throws EtcdError Timeout
 */
async function untilTermIsDurable(member: Member, stopping: () => boolean): Promise<void> {
  const { clock } = member.world;
  const deadlineMs = clock.monotonicMs() + member.requestTimeoutMs;
  while (member.replica.status.diskPosition.term < FIRST_ELECTED_TERM) {
    if (stopping() || clock.monotonicMs() > deadlineMs) throw new EtcdError('Timeout');
    await pause(clock, DURABLE_POLL_MS);
  }
}

/** Once the disk has the entry of this start, the peers learn that no older copy of it is current. */
async function announceStart(member: Member, stopping: () => boolean): Promise<void> {
  const { log } = member.replica;
  const index = log.committed;
  while (log.durable < index && !stopping()) await pause(member.world.clock, DURABLE_POLL_MS);
  if (!stopping()) member.positions.announce();
}

/** Above this, an ID takes 9 or 10 bytes, as nearly all do. */
const USUAL_ID = 1n << 56n;

/** @throws ConfigError */
export function assertAnnounceable({ name, advertiseClientUrls, maxRequestBytes }: ServerConfig) {
  const memberAttributes = { name, clientUrls: [...advertiseClientUrls] };
  const request = InternalRaftRequest.create({
    header: { id: USUAL_ID, username: '', authRevision: 0 },
    clusterMemberAttrSet: { memberId: USUAL_ID, memberAttributes },
  });
  if (InternalRaftRequest.sizeOf(request) > maxRequestBytes) throw cannotAnnounce(maxRequestBytes);
}

const cannotAnnounce = (maxRequestBytes: number): ConfigError =>
  new ConfigError(
    `--max-request-bytes=${maxRequestBytes} is too small for the member to announce itself. Raise or remove it`,
  );

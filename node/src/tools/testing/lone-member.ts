// A real single-member cluster on an injected disk, covering the full path from proposal to WAL,
// database and restart.
import { SILENT_LOGGER, pause, type Logger, type World } from '../../foundation/base/index.ts';
import {
  PeerCalls,
  openMember,
  type MemberTransport,
  type OpenedMember,
} from '../../store/server/index.ts';
import { buildConfig, type ServerConfig } from '../../store/server-flags/index.ts';

export const DATA_DIR = '/data';
const URL = 'http://m0:2380';
const SEGMENT_BYTES = 16 * 1024;

/** Takes Raft snapshots after a few entries and commits frequently. */
export function loneConfig(flags: Readonly<Record<string, string>> = {}): ServerConfig {
  const all = {
    name: 'm0',
    'data-dir': DATA_DIR,
    'initial-advertise-peer-urls': URL,
    'initial-cluster': `m0=${URL}`,
    'snapshot-count': '6',
    'snapshot-catchup-entries': '3',
    'backend-batch-interval': '20ms',
    ...flags,
  };
  return buildConfig(new Map(Object.entries(all)));
}

const NO_PEERS: MemberTransport = {
  send() {},
  sendSnapshot: () => Promise.reject(new Error('there are no peers')),
  addRemote() {},
  addPeer() {},
  updatePeer() {},
  removePeer() {},
  activeSince: () => 0,
  canSend: () => false,
  isPreferred: () => false,
};

export interface LoneMember extends OpenedMember {
  /** Every call fails, because there are no peers. */
  readonly calls: PeerCalls;
  /** The member's fatal error, if any. */
  failure(): unknown;
}

/** Opens the data directory and waits until the member is the leader. */
export async function startLoneMember(
  world: World,
  options: { readonly config?: ServerConfig; readonly logger?: Logger } = {},
): Promise<LoneMember> {
  let failure: unknown;
  const nobody = (): Promise<never> => Promise.reject(new Error('there are no peers'));
  const asker = { request: nobody, dialUrls: (urls: readonly string[]) => urls, close() {} };
  const calls = new PeerCalls(asker, 5_000);
  const opened = await openMember({
    config: options.config ?? loneConfig(),
    world,
    logger: options.logger ?? SILENT_LOGGER,
    end: { onFatal: (error) => (failure ??= error), onRemoved() {} },
    calls,
    onWalSync() {},
    walSegmentBytes: SEGMENT_BYTES,
  });
  const { member } = opened;
  member.start(NO_PEERS);
  while (!member.isLeader && failure === undefined) await pause(world.clock, 5);
  if (failure !== undefined) throw failure;
  await member.linearizableRead();
  return { ...opened, calls, failure: () => failure };
}

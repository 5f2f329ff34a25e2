// What the command that starts a member passes to it.
import type { Disk, Logger, World } from '../../foundation/base/index.ts';
import type { ClusterMember } from '../apply/index.ts';
import type { Endpoint } from '../peer/index.ts';
import type { Certificates, peerTlsOf } from '../tls/index.ts';
import type { Discover, ServerConfig } from '../server-flags/index.ts';
import type { BootstrapPlan } from '../member-data/index.ts';
import type { findData } from './data-dir/found-data.ts';
import type { Member } from './member/member.ts';
import type { MemberExitHooks } from './open-member.ts';
import type { PeerCalls } from './peer-api/peer-calls.ts';
import type { SpaceEvent } from './space/manager.ts';
import type { Startup } from './states/startup.ts';

export interface ProcessExitHooks extends MemberExitHooks {
  /**
   * An in-place restore was committed. Restart the process, so that `finishRestore` switches to the
   * restored data.
   */
  readonly onRestore?: () => void;
  /** The member has stopped to replace its damaged database. Start it again. */
  readonly onQuarantined?: () => void;
}

type MemberEvent = 'DataCorrupt' | 'DataRebuilt' | 'DataNoMajority' | SpaceEvent;

/** A member that has not opened its data directory yet. */
export interface UnopenedMember {
  readonly config: ServerConfig;
  readonly world: World;
  readonly logger: Logger;
  readonly end: ProcessExitHooks;
  readonly findData: () => ReturnType<typeof findData>;
  readonly membersAt: (peerUrl: string) => Promise<readonly ClusterMember[]>;
  /** Reports whether the member is waiting because its data is lost. */
  readonly reportDataLost: (isLost: boolean) => void;
}

/** Optional inputs from the command that starts the member. */
export interface StartExtras {
  /**
   * TLS certificates for the listeners, owned by the caller. By default the member opens its own.
   */
  readonly certificates?: Certificates | undefined;
  /** The initial members for a member without a log. Replaces --initial-cluster. */
  readonly bootstrapPlan?: BootstrapPlan | undefined;
  /** Running members that may have joined after this disk was last written. */
  readonly knownPeers?: readonly ClusterMember[] | undefined;
  /**
   * For --discovery-token: waits until all members have registered, and returns them in
   * --initial-cluster format.
   */
  readonly discover?: Discover | undefined;
  /** Resolves when the member may open its data, with the settings to open it with. */
  readonly beforeOpening?: (member: UnopenedMember) => Promise<ServerConfig>;
  /** Clients may only read. */
  readonly isReadOnly?: boolean;
  /** Replaces the real disk. */
  readonly disk?: Disk | undefined;
  /** Additional endpoints for the peer port. */
  readonly peerEndpoints?: ((member: Member) => Endpoint[]) | undefined;
  /**
   * Awaited before serving clients. Resolves with false if the member is shutting down and should
   * not start serving.
   */
  readonly beforeServing?: ((member: Member) => Promise<boolean>) | undefined;
  /**
   * Receives the reports of the data check and automatic defragmentation, which are also logged.
   */
  readonly report?: ((reason: MemberEvent, message: string) => void) | undefined;
}

export interface StartArgs {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly end: ProcessExitHooks;
  readonly certificates: Certificates;
  readonly extras: StartExtras;
  readonly peerTls: ReturnType<typeof peerTlsOf>;
  readonly calls: PeerCalls;
  readonly startup: Startup;
  /** Closes what the stages have opened, in reverse order, once the member has stopped. */
  readonly opened: AsyncDisposableStack;
}

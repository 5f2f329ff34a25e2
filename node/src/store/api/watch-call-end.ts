// Detects when a long-running call must end: the client canceled it, the member has stopped, or the
// call requires a leader and there is none.
import { EtcdError, type CallContext, type ErrorCode } from '../../foundation/base/index.ts';
import type { LeaderWatch } from './deps.ts';
import type { MemberApi } from './member-api.ts';

export interface CallEnd {
  /** Rejects with the reason when the call ends. Never resolves. */
  readonly ended: Promise<never>;
  /** Removes the listeners without settling `ended`. */
  release(): void;
}

export function requiresLeader(call: CallContext): boolean {
  return call.header('hasleader') === 'true';
}

/**
 * @param mayMove returns false if the client would lose something by moving to another member
 * @throws EtcdError NoLeader if the call requires a leader and none is known
 */
export function listenForEnd(
  member: MemberApi,
  leader: LeaderWatch,
  call: CallContext,
  canceledCode: ErrorCode,
  mayMove: () => boolean = () => true,
): CallEnd {
  const withLeader = requiresLeader(call);
  if (withLeader && member.isLeaderless) throw new EtcdError('NoLeader');
  const releases: (() => void)[] = [];
  const ended = new Promise<never>((_resolve, reject) => {
    releases.push(call.onCancel(() => reject(new EtcdError(canceledCode))));
    const move = (error: Error): void => void (mayMove() && reject(error));
    if (leader.onUnavailable) releases.push(leader.onUnavailable(call, move));
    const stop = (): void => {
      // The check also prepares the move. A stopped member cannot keep the call in any case.
      mayMove();
      reject(new EtcdError('Stopped'));
    };
    if (leader.onStopped) releases.push(leader.onStopped(stop));
    if (withLeader) releases.push(leader.onLeaderLost(() => reject(new EtcdError('NoLeader'))));
  });
  // The promise may reject after the caller has stopped waiting for it.
  ended.catch(() => {});
  return {
    ended,
    release: () => {
      for (const release of releases) release();
    },
  };
}

// The part of the peer transport that a member uses. The simulation provides its own
// implementation.
import type { Router } from '../../peer/index.ts';

export type MemberTransport = Pick<
  Router,
  | 'send'
  | 'sendSnapshot'
  | 'addRemote'
  | 'addPeer'
  | 'updatePeer'
  | 'removePeer'
  | 'activeSince'
  | 'canSend'
  | 'isPreferred'
>;

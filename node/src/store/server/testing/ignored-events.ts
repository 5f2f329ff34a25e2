// The events of a state machine that runs without a member.
import type { StateEvents } from '../member/state-events.ts';

export const IGNORED_EVENTS: StateEvents = {
  transport: undefined,
  membersChanged() {},
  selfRemoved() {},
  firstCommitInTerm() {},
  isAwaited: () => false,
  applied() {},
  quotaExceeded() {},
  progressed() {},
};

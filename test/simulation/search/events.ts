// What can happen to one member.
import type { ClusterMember } from '../../../node/src/store/apply/index.ts';
import type { MemberId } from '../../../node/src/foundation/base/index.ts';
import type { DiskPosition, PeerReport } from '../../../node/src/store/raft/index.ts';
import { MessageType, type Message } from '../../../node/src/foundation/wire/gen/raft.ts';
import { nameOf, type Change } from './entries.ts';

/** A peer's member list, and the index of the last change in it. */
export interface Listing {
  readonly members: readonly ClusterMember[];
  readonly index: number;
}

/** What survives of the write in progress. `first` and `entries` tear it. */
export const WRITE_PARTS = ['nothing', 'first', 'entries', 'all'] as const;
export type WritePart = (typeof WRITE_PARTS)[number];

/** Those with `from` cross the network. */
type CausedEvent =
  | { readonly kind: 'receive'; readonly from: number; readonly message: Message }
  /** A stale-disk check requests a report. `start` counts the starts of the requester. */
  | { readonly kind: 'query'; readonly from: number; readonly start: number }
  | {
      readonly kind: 'report';
      readonly from: number;
      readonly start: number;
      readonly report: PeerReport;
      readonly members: readonly MemberId[];
    }
  | { readonly kind: 'position'; readonly from: number; readonly position: DiskPosition }
  | { readonly kind: 'sync' | 'apply' | 'sendDeferred' | 'recordLoss' }
  | { readonly kind: 'snapshotEnded'; readonly to: MemberId }
  /** The operator starts a member that has been added. */
  | { readonly kind: 'join'; readonly listing: Listing };

type InjectedEvent =
  | { readonly kind: 'boot' | 'campaign' | 'suspect' | 'tick' | 'compact' | 'backUp' | 'rollBack' }
  | { readonly kind: 'announce' }
  /** `value` is the request ID, or the index that the read must reach. */
  | { readonly kind: 'write' | 'writeLarge' | 'read'; readonly value: number }
  | { readonly kind: 'change'; readonly change: Change }
  | { readonly kind: 'crash'; readonly keeps: WritePart; readonly keepsDatabase: boolean }
  /** The disk is emptied, and the member joins again. */
  | { readonly kind: 'wipe'; readonly listing: Listing };

export type Event = CausedEvent | InjectedEvent;

/** An event, and the ID of the member that it happens to. */
export type Addressed = readonly [id: number, event: Event];

export function describeEvent(event: Event): string {
  if ('listing' in event) return `${event.kind}, with the list of index ${event.listing.index}`;
  if (event.kind === 'report')
    return `report from ${event.from}, which has committed ${event.report.commitIndex}`;
  if (event.kind === 'position') return `position ${event.position.index} from ${event.from}`;
  if (event.kind !== 'receive') return Object.values(event).join(' ');
  const { type, from, term, index, logTerm, commit, entries, reject } = event.message;
  const kind = Object.keys(MessageType)[type];
  const position = `term ${term}, index ${index}, logTerm ${logTerm}, commit ${commit}`;
  // The entry of a read holds only its context.
  const names = type === MessageType.MsgApp ? entries.map(nameOf) : [];
  return `${reject ? 'rejecting ' : ''}${kind} from ${from} (${position}) [${names.join()}]`;
}

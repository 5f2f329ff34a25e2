// Describes one search: where it starts, and what may happen from there.
import type { Change } from './entries.ts';
import { WRITE_PARTS, type Event, type Listing } from './events.ts';
import type { Step } from './graph.ts';
import type { Setup } from './process.ts';

export const CHOICES = [
  'delay',
  'repeat',
  'cut',
  'crash',
  'rollBack',
  'wipe',
  'campaign',
  'suspect',
  'tick',
  'compact',
  'announce',
  'write',
  'read',
  'change',
] as const;
export type Choice = (typeof CHOICES)[number];
/** The choices that are events at a member. */
export type Injection = Exclude<Choice, 'delay' | 'repeat' | 'cut'>;

/** How often each may occur in one execution. */
export type Bounds = Readonly<Partial<Record<Choice, number>>>;

/** An event on a member, and all that follows from it. `loses` drops messages and delays the rest. */
export type Opening = readonly (readonly [
  id: number,
  event: Event,
  loses?: (step: Step) => boolean,
])[];

export interface Case extends Setup {
  readonly opening: Opening;
  /** It takes more than a few seconds, so only `npm run sim:search` runs it. */
  readonly isLong?: boolean;
  /** The member that is cut off when the search begins. */
  readonly cutOff?: number;
  /** The choices at any point. */
  readonly anywhere: Bounds;
  /** Further choices, while nothing but delayed steps is in flight. */
  readonly atRest?: Bounds;
  /** Limits a choice to some members. */
  readonly on?: Readonly<Partial<Record<Injection, readonly number[]>>>;
  /** The membership changes to choose from. */
  readonly changes?: readonly Change[];
}

/** @param value the request ID of a write, or the index that a read must reach */
export function eventsOf(kind: Exclude<Injection, 'wipe'>, value: number, one: Case): Event[] {
  if (kind === 'write' || kind === 'read') return [{ kind, value }];
  if (kind === 'change') return (one.changes ?? []).map((change) => ({ kind, change }));
  if (kind !== 'crash') return [{ kind }];
  return WRITE_PARTS.flatMap((keeps) =>
    [false, true].map((keepsDatabase) => ({ kind, keeps, keepsDatabase })),
  );
}

/** An emptied member can join through any peer that lists it. */
export function wipesOf(id: number, listings: readonly Listing[]): Event[] {
  return listings
    .filter(({ members }, at) => at + 1 !== id && members.some((one) => one.id === BigInt(id)))
    .map((listing) => ({ kind: 'wipe', listing }));
}

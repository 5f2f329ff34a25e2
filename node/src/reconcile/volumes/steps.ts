// The steps of a volume replacement.
import type { Obstacle } from './health.ts';
import type { Slot } from './observe.ts';

/** An annotation that is null is removed. */
export type Marks = Readonly<Record<string, string | null>>;

export type Write =
  | {
      readonly kind:
        /** Creates the temporary member's claim, to stand in for `slot`. */
        | 'begin'
        | 'create-spare-pod'
        | 'mark-retiring'
        | 'unmark'
        | 'delete-pod'
        | 'delete-claim'
        /** Lets the deleted claim go, and creates its successor. */
        | 'hand-over'
        | 'create-claim'
        /** Annotates an empty claim that is as configured with the generation. */
        | 'adopt-claim'
        | 'freeze-rollout'
        | 'resume-rollout';
      readonly slot: Slot;
    }
  | { readonly kind: 'annotate'; readonly slot: Slot; readonly marks: Marks }
  /** Selects the template from which the controller creates missing pods. */
  | { readonly kind: 'use-revision'; readonly slot: Slot; readonly revision: string };

export interface Wait {
  readonly kind: 'wait';
  /** Completes "waiting until …". */
  readonly until: string;
  readonly obstacles: readonly Obstacle[];
}

export type VolumeStep =
  Write | Wait | { readonly kind: 'fail'; readonly message: string } | { readonly kind: 'done' };

export const DONE = { kind: 'done' } as const;

export const wait = (until: string, obstacles: readonly Obstacle[] = []): Wait => ({
  kind: 'wait',
  until,
  obstacles,
});

export const isTerminating = (object: Slot['claim'] | Slot['pod']): boolean =>
  object?.metadata.deletionTimestamp !== undefined;

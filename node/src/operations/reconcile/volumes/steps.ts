// The steps of a volume replacement.
import type { Obstacle } from '../observation/health.ts';
import type { Slot } from '../observation/observe.ts';
import type { PodSource } from './own-pods.ts';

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
        /** Takes a pod from the StatefulSet, so that the controller does not see its deletion. */
        | 'detach-pod'
        | 'attach-pod'
        | 'delete-claim'
        /** Lets the deleted claim go, and creates its successor. */
        | 'hand-over'
        | 'create-claim'
        /** Annotates an empty claim that is as configured with the generation. */
        | 'adopt-claim';
      readonly slot: Slot;
    }
  | { readonly kind: 'annotate'; readonly slot: Slot; readonly marks: Marks }
  /** Creates a replica's pod, and first deletes the one that has its name. */
  | { readonly kind: 'create-pod'; readonly slot: Slot; readonly source: PodSource };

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

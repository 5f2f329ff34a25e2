import type { Aspect, Place } from './outcomes.ts';

/** A client library with a client in each place, for the duration of one fault. */
export interface Subject {
  readonly name: string;
  /** Whether all its clients work. What they reported until it returns true is discarded. */
  isReady(): Promise<boolean>;
  /** Called when the fault has ended and the cluster is healthy. */
  onHealed(): Promise<void>;
  /** Whether the client has worked since `onHealed`. */
  hasRecovered(place: Place, aspect: Aspect): Promise<boolean>;
  /** Lines such as `ok`, `failed MILLISECONDS WHY` and `lost WHY`. */
  reports(place: Place, aspect: Aspect): Promise<string[]>;
}

import type { Setup } from './history.ts';
import type { Site, Surroundings } from './site.ts';
import type { Steps } from './steps/step.ts';

/** Where histories are played. */
export interface Driver<S extends Site = Site> {
  readonly steps: Steps<S>;
  /** Replaces what it does not support. */
  readonly adapt: (setup: Setup) => Setup;
  /** Starts none of them. */
  createSites(surroundings: Surroundings, stack: AsyncDisposableStack): Promise<S[]>;
}

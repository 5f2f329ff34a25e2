// The clients' interfaces to the simulated world and cluster. world/ and cluster/ implement them,
// and tests fake them.
import type {
  CallContext,
  Clock,
  EtcdError,
  Timer,
} from '../../../node/src/foundation/base/index.ts';
import type { Registration } from '../../../node/src/store/api/index.ts';

export interface ClientNetwork {
  /**
   * Calls `deliver` when the message arrives at `to`, reliably and in order. A cut link delays it
   * until the link is restored.
   */
  sendReliably(from: string, to: string, deliver: () => void): void;
}

export interface ClientScheduler {
  /** True simulated time, ms. */
  readonly nowMs: number;
  after(delayMs: number, callback: () => void): Timer;
}

/** One run of a member's process. */
export interface ServingProcess {
  /** Whether the client port is open. */
  readonly isServing: boolean;
  /** By path. */
  readonly methods: ReadonlyMap<string, Registration>;
  /** Runs before each handler: the learner guard. */
  readonly guard: (call: CallContext) => EtcdError | undefined;
  readonly clock: Clock & {
    /** Runs `callback` in the process: immediately, after its pause, or never if it has exited. */
    enter(callback: () => void): void;
  };
}

/** A machine. */
export interface ServingHost {
  readonly name: string;
  /** Undefined while no process is running. */
  readonly process: ServingProcess | undefined;
  /** A powered machine without a process refuses connections. One that is off does not respond. */
  readonly isPowered: boolean;
  /** Calls `ended` once when the current process exits for any reason. */
  onProcessEnd(ended: () => void): void;
}

export interface ServingCluster {
  readonly hosts: readonly ServingHost[];
  host(name: string): ServingHost;
}

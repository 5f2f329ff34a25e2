// The options that `binnacle console` passes to its server.
import type { Client } from '../../foundation/client/index.ts';
import type { Comparison, CountedUsage, Health } from './messages.ts';

export interface ConsoleOptions {
  /** Uses the certificate and credentials of the user who started the console. */
  readonly client: Client;
  /** Port on 127.0.0.1; 0 selects a free port. */
  readonly port: number;
  readonly isWritable: boolean;
  readonly version: string;
  /** What the console shows instead of a running cluster, such as a snapshot file. */
  readonly source?: string;
  /** The user whose permissions apply, or '' if there is none. */
  readonly user: string;
  /**
   * The members' usage counters, as in `binnacle top`; undefined if they have none, or the user may
   * not read them.
   */
  readonly usage: () => Promise<CountedUsage | undefined>;
  /** The findings of `binnacle doctor`. */
  readonly examine: () => Promise<Health>;
  /** Reads the whole store on each member. */
  readonly compare: () => Promise<Comparison>;
}

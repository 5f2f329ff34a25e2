// The options that `binnacle console` passes to its server.
import type { Client } from '../client/index.ts';
import type { CountedUsage, Health } from './messages.ts';

export interface ConsoleOptions {
  /** Uses the certificate and credentials of the user who started the console. */
  readonly client: Client;
  /** Port on 127.0.0.1; 0 selects a free port. */
  readonly port: number;
  readonly isWritable: boolean;
  readonly version: string;
  /** The user whose permissions apply, or '' if there is none. */
  readonly user: string;
  /**
   * The members' usage counters, as in `binnacle top`; undefined if they are unavailable or not
   * permitted.
   */
  readonly usage: () => Promise<CountedUsage | undefined>;
  /**
   * The findings of `binnacle doctor`.
   * @param comparesContents reads the whole store on each member
   */
  readonly examine: (comparesContents: boolean) => Promise<Health>;
}

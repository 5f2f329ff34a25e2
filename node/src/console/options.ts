// What `binnacle console` gives its server.
import type { Client } from '../client/index.ts';
import type { CountedUsage, Health } from './messages.ts';

export interface ConsoleOptions {
  /** With the certificate and login of the user who started it. */
  readonly client: Client;
  /** On 127.0.0.1; 0 is a free one. */
  readonly port: number;
  readonly isWritable: boolean;
  readonly version: string;
  /** Whose rights it has; '' where the cluster asks for none. */
  readonly user: string;
  /** What the members have counted, as `binnacle top` has it; undefined where they don't, or not for this user. */
  readonly usage: () => Promise<CountedUsage | undefined>;
  /** What `binnacle doctor` finds. @param comparesContents reads the whole store on each member */
  readonly examine: (comparesContents: boolean) => Promise<Health>;
}

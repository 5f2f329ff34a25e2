// clients.json: the users that declared clients have or ever had, and the result of the last check.
// It is stored with the TLS policy on Kubernetes, and in .binnacle for a local cluster.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { codeOf } from '../../foundation/base/index.ts';

export const CLIENT_STATE_FILE = 'clients.json';
/** How often an unchanged report is written again, to show that the checks still run. */
export const REPORT_INTERVAL_MS = 5 * 60_000;
export const REVOKED = 0;

/** Each set of credentials has its own user, so deleting the user revokes a certificate. */
export const clientUser = (client: string, serial: number): string =>
  serial === 1 ? client : `${client}.${serial}`;

export function splitClientUser(user: string): { client: string; serial: number } {
  const [, client = user, serial = 1] = /^([^.]+)\.([2-9]|[1-9]\d{1,8})$/.exec(user) ?? [];
  return { client, serial: Number(serial) };
}

/**
 * By user: the lowest credentialGeneration that it has had, or REVOKED. Entries are never removed
 * and only decrease, so merging with an old copy cannot undo a revocation.
 */
export type Ledger = ReadonlyMap<string, number>;

export interface ClientState {
  readonly ledger: Ledger;
  /** A digest of the accounts that were last applied. Later differences are drift. */
  readonly applied: string;
  /** Increases when `applied` changes. The store records it too, so members notice older data. */
  readonly serial: number;
  /** The common name of the tools' certificate, if known. */
  readonly admin?: string;
  /** By client: the user that was created for it. Only these get credentials. */
  readonly users: Readonly<Record<string, string>>;
  readonly report?: ClientReport;
}

export interface ClientReport {
  readonly checkedAtMs: number;
  /** `problem` is '' if the client's user and credentials match the configuration. */
  readonly clients: readonly { readonly name: string; readonly problem: string }[];
}

export const NO_CLIENT_STATE: ClientState = {
  ledger: new Map(),
  applied: '',
  serial: 0,
  users: {},
};

/** A store without users is older than this state, so members that start with it admit only the tools. */
export const awaitingFirstPass = (state: ClientState, admin: string): ClientState => ({
  ...state,
  serial: Math.max(state.serial, 1),
  admin,
});

export function mergeLedgers(...copies: Iterable<readonly [string, number]>[]): Ledger {
  const merged = new Map<string, number>();
  for (const [user, generation] of copies.flatMap((copy) => [...copy]))
    if (Number.isSafeInteger(generation))
      merged.set(user, Math.min(generation, merged.get(user) ?? generation));
  return new Map([...merged].sort(([a], [b]) => (a < b ? -1 : 1)));
}

interface StoredState extends Omit<ClientState, 'ledger'> {
  readonly ledger?: Readonly<Record<string, number>>;
  /** Each client's newest user. Older records have only this. 0.10.0 cannot read one without it. */
  readonly credentials?: Record<string, { serial: number; generation: number; isRemoved: boolean }>;
}

/** An unreadable copy is treated as missing. */
export function parseClientState(text: string | undefined): ClientState {
  try {
    const { ledger, credentials, applied, serial, admin, users, report } = JSON.parse(
      text ?? '',
    ) as StoredState; // checked below
    if (ledger === undefined && credentials === undefined) return NO_CLIENT_STATE;
    const newest = Object.entries(credentials ?? {}).map(
      ([name, { serial, generation, isRemoved }]) => {
        const user = clientUser(name, serial);
        return [
          user,
          isRemoved && !Object.values(users).includes(user) ? REVOKED : generation,
        ] as const;
      },
    );
    const clients = report?.clients.map(({ name, problem }) => ({
      name: String(name),
      problem: String(problem),
    }));
    return {
      ledger: mergeLedgers(ledger ? Object.entries(ledger) : newest),
      applied: String(applied),
      serial: Number.isSafeInteger(serial) ? serial : 0,
      ...(typeof admin === 'string' && { admin }),
      users: { ...users },
      ...(clients && { report: { checkedAtMs: Number(report?.checkedAtMs) || 0, clients } }),
    };
  } catch {
    return NO_CLIENT_STATE;
  }
}

export function writeClientState(state: ClientState): string {
  const { ledger, applied, serial, admin, users, report } = state;
  const bySerial = [...ledger]
    .map(([user, generation]) => ({
      ...splitClientUser(user),
      generation,
      isRemoved: generation === REVOKED,
    }))
    .sort((a, b) => a.serial - b.serial);
  const credentials = Object.fromEntries(bySerial.map(({ client, ...newest }) => [client, newest]));
  return JSON.stringify({
    ledger: Object.fromEntries(ledger),
    credentials,
    applied,
    serial,
    admin,
    users,
    report,
  });
}

export function readClientState(directory: string): ClientState {
  try {
    return parseClientState(readFileSync(join(directory, CLIENT_STATE_FILE), 'utf8'));
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return NO_CLIENT_STATE;
    throw error;
  }
}

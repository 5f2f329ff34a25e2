// A promoted standby inherits users that applications are using, while its own configuration and
// password seed may differ from the former primary's. Until they agree, a pass reports each
// difference instead of deleting a user or resetting a password. Revocations still apply.
import { GrpcStatus, StatusError, formatId } from '../../../foundation/base/index.ts';
import type { Client } from '../../../foundation/client/index.ts';
import type { KitClient } from '../../kubernetes/index.ts';
import { REVOKED, splitClientUser, type Ledger } from '../../../store/server-flags/client-state.ts';
import type { Account, Problem } from './accounts.ts';
import type { Ownership } from './ownership.ts';
import { ROOT } from './store.ts';

/** The store accepts no changes, and its successor manages the users. */
export class SteppedDown extends Error {
  constructor(successor: string) {
    super(`the cluster has stepped down for ${successor}`);
  }
}

/**
 * @returns the ID of the promotion that started this cluster, if one did
 * @throws SteppedDown
 */
export async function promotionOf(client: Client): Promise<string | undefined> {
  const origin = await client.archive.origin({}).catch((error: unknown) => {
    if (error instanceof StatusError && error.status === GrpcStatus.Unimplemented) return undefined;
    throw error;
  });
  if (origin?.steppedDownFor) throw new SteppedDown(origin.steppedDownFor);
  if (!origin?.promotion) return undefined;
  const { id, clusterId } = JSON.parse(origin.promotion) as Record<string, string>; // a PromotionMark
  // A restore keeps the mark, and has its own rules for users.
  return clusterId === formatId(origin.header?.clusterId ?? 0n) ? id : undefined;
}

/** The inherited users that no client here stands for, and that neither cluster has revoked. */
export async function undeclaredUsers(
  client: Client,
  owned: Ownership,
  ledger: Ledger,
  clients: readonly KitClient[],
): Promise<string[]> {
  const existing = await client.auth.users();
  const isDeclared = (user: string) =>
    clients.some(({ name, commonName }) =>
      commonName ? commonName === user : name === splitClientUser(user).client,
    );
  return owned
    .names('user')
    .filter((user) => user !== ROOT && existing.includes(user))
    .filter((user) => ledger.get(user) !== REVOKED && !isDeclared(user));
}

export const undeclaredProblem = (user: string): Problem => ({
  client: splitClientUser(user).client,
  message: `the former primary declared the user ${user}, but this cluster does not, so it keeps its access. Declare the client here too, or run "binnacle ctl user delete ${user}"`,
});

/** @param seedPlace where this cluster stores its seed */
export const passwordProblem = ({ client, user }: Account, seedPlace: string): Problem => ({
  client,
  message: `${user} keeps its password from the former primary, and the one issued here does not work. Replace ${seedPlace} with the former primary's. If that is lost, increase credentialGeneration`,
});

// Decides from the members' reports whether an old CA may be retired, and names the clients that
// need it.
import { ageText } from '../../foundation/base/index.ts';
import {
  clientName,
  outdatedText,
  type OutdatedClient,
} from '../../foundation/wire/client-certificates.ts';
import type { ClientWait, Reports } from '../rotation/index.ts';
import { STOPPED, deferred, progressing, type Outcome } from './task.ts';

/** How long clients get to follow a request to reconnect. */
const RECONNECT_MS = 10_000;
const MAX_NAMED = 20;

const membersOf = (reports: Reports) =>
  [...reports.values()].filter((report) => typeof report !== 'string');

const outdatedIn = (reports: Reports): OutdatedClient[] =>
  membersOf(reports).flatMap(({ clients }) => clients?.outdated ?? []);

function firstOf(texts: readonly string[]): string[] {
  const all = [...new Set(texts)].sort();
  const more = all.length - MAX_NAMED;
  return more > 0 ? [...all.slice(0, MAX_NAMED), `and ${more} more clients`] : all;
}

export const outdatedLines = (reports: Reports): string[] =>
  firstOf(outdatedIn(reports).map(outdatedText));

/** Returns undefined if no client uses the CA that is being retired. */
export function cutOffText(reports: Reports): string | undefined {
  const clients = outdatedIn(reports).filter(({ reason }) => reason === 'old-ca');
  if (clients.length === 0) return undefined;
  return `retiring the old CA disconnected ${firstOf(clients.map(clientName)).join(', ')}; restart these clients with the current Secret`;
}

/**
 * Returns undefined if the old CA may be retired.
 * @param askedMs how long ago every member had asked its clients to reconnect
 */
export function awaitClients(
  { idleMs, until }: ClientWait,
  reports: Reports,
  replicas: number,
  askedMs: number,
): Outcome | undefined {
  const seen = membersOf(reports).map(({ clients }) => clients);
  // A client that has just disconnected may come back with its old certificate.
  const wasUsed = seen.some((one) => one !== undefined && one.oldCaIdleMs < askedMs + RECONNECT_MS);
  if (askedMs < RECONNECT_MS && wasUsed)
    return progressing('CA rotation 2/3, waiting until clients have reconnected');
  if (idleMs === 0) return undefined;
  if (replicas === 0) return STOPPED;
  // A member that does not report its clients may have some, so the CA is not idle.
  const isIdle = seen.every((one) => one !== undefined && one.oldCaIdleMs >= idleMs);
  return isIdle && seen.length >= replicas ? undefined : keptForClients({ idleMs, until });
}

export function keptForClients({ idleMs, until }: ClientWait): Outcome {
  return deferred(
    `CA rotation 2/3, the new CA is in use, and the old one stays trusted until no client has used it for ${ageText(idleMs)}, or until it expires at ${until.toISOString()}`,
  );
}

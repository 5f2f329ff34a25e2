// What the Certificates condition says when no step is left.
import type { X509Certificate } from 'node:crypto';
import type { KitFile } from '../cluster-config/index.ts';
import { endMs, expiresSoon, firstToExpire } from '../../foundation/platform/x509/path.ts';
import { caName, neededFor, type Observed, type Remark } from '../rotation/index.ts';
import { ROLES } from '../rotation/names.ts';
import { degraded, upToDate, type Outcome } from './task.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

const firstOf = ({ leaves }: Observed): X509Certificate | undefined =>
  firstToExpire(ROLES.flatMap((role) => neededFor(leaves[role])));

export function validityOf({ tls }: KitFile, observed: Observed, now: Date): Outcome {
  const first = firstOf(observed);
  if (tls.mode === 'plain' || first === undefined) return upToDate('TLS is off');
  const end = first.validToDate.toISOString();
  return expiresSoon(first, now.getTime())
    ? degraded(`the certificate ${caName(first)} expires at ${end}; renew it at the issuer`)
    : upToDate(`${tls.mode} TLS, valid until ${end}`);
}

/**
 * Errors and warnings become the condition's message, unless a step is under way or has failed.
 * @param isLasting the errors have outlasted the time that a deployment takes to update all Secrets
 */
export function withRemarks(
  outcome: Outcome,
  remarks: readonly Remark[],
  isLasting: boolean,
): Outcome {
  if (remarks.length === 0) return outcome;
  const messagesOf = (...levels: Remark['level'][]): string[] =>
    remarks.filter(({ level }) => levels.includes(level)).map(({ message }) => message);
  const { reason, message, notices = [] } = outcome;
  const problems = messagesOf('error', 'warning');
  if (problems.length === 0 || reason === 'Progressing' || reason === 'Failed')
    return { ...outcome, notices: [...notices, ...problems, ...messagesOf('notice')] };
  const errorReason = isLasting ? 'Failed' : 'Progressing';
  const displaced = reason === 'UpToDate' ? [] : [message];
  return {
    ...outcome,
    reason: messagesOf('error').length > 0 ? errorReason : 'Degraded',
    message: problems.join('; '),
    notices: [...notices, ...displaced, ...messagesOf('notice')],
  };
}

/**
 * Some issuers charge for each certificate, so an issuer is probed more than once a day only when
 * an expiry is close.
 */
export function probeIntervalMs(observed: Observed, now: Date): number {
  const first = firstOf(observed);
  const leftMs = first === undefined ? Infinity : endMs(first) - now.getTime();
  return Math.min(DAY_MS, Math.max(5 * MINUTE_MS, leftMs / 8));
}

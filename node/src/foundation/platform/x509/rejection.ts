// Recognizes the errors of a TLS handshake.
import { codeOf, messageOf } from '../../base/index.ts';

/**
 * The codes of OpenSSL's verification errors and alerts, and of the name checks. Node.js has no
 * code for some errors, such as a violated name constraint, and calls them UNSPECIFIED.
 */
const CERTIFICATE_CODE = new RegExp(
  [
    'CERT',
    '^UNABLE_TO_',
    '^INVALID_(CA|PURPOSE)$',
    '^(PATH_LENGTH_EXCEEDED|UNSPECIFIED)$',
    '^ERR_SSL_.*UNKNOWN_CA$',
  ].join('|'),
);
const PROTOCOL_CODE = /^ERR_SSL_|^EPROTO$/;

/** Whether either side rejected the certificate of the other. */
export const isCertificateError = (error: unknown): boolean =>
  CERTIFICATE_CODE.test(codeOf(error) ?? '');

/** Why a request failed, if the TLS handshake was the reason. */
export function handshakeErrorOf(error: unknown): string | undefined {
  if (!isCertificateError(error) && !PROTOCOL_CODE.test(codeOf(error) ?? '')) return undefined;
  const message = messageOf(error);
  const reason = /SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] ?? message.split(/[;\n]/)[0];
  return /alert/.test(message)
    ? `the member rejected the connection or the client certificate (${reason})`
    : reason;
}

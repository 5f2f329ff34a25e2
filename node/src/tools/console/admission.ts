// Accepts requests only from the page opened with the printed URL, not from other pages in the same
// browser.
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { splitOnce } from '../../foundation/base/text.ts';

export interface Address {
  /** The expected Host header, such as `127.0.0.1:41234`. */
  readonly host: string;
  /** The first segment of every path. */
  readonly token: string;
}

export type Admission =
  | { readonly path: string; readonly query: string }
  | { readonly refused: number; readonly reason: string };

/** Returns the path after the token, or the reason for rejecting the request. */
export function admit(url: string, headers: IncomingHttpHeaders, address: Address): Admission {
  // Blocks DNS rebinding, where the Host header carries the attacker's name.
  if (headers.host !== address.host)
    return { refused: 421, reason: `this console is available only at ${address.host}` };
  const [path = '', query = ''] = splitOnce(url, '?');
  const [, token = '', ...rest] = path.split('/');
  if (!isSame(token, address.token))
    return {
      refused: 403,
      reason: 'open the full URL that `binnacle console` printed; it changes on every start',
    };
  const isPage = rest.length === 1 && rest[0] === '';
  const { origin, 'sec-fetch-site': site = 'none' } = headers;
  const isForeign = origin !== undefined && origin !== `http://${address.host}`;
  // The page itself may be linked from anywhere, such as a browser-based terminal.
  if (isForeign || (!isPage && site !== 'same-origin' && site !== 'none'))
    return { refused: 403, reason: 'cross-origin requests are not allowed' };
  return { path: rest.join('/'), query };
}

/** Constant-time comparison. */
function isSame(given: string, token: string): boolean {
  const hash = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(hash(given), hash(token));
}

/** Restricts scripts, resources and requests to the console's own origin, and forbids framing. */
export const PAGE_HEADERS = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "form-action 'self'",
    "frame-ancestors 'none'",
    "base-uri 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  // The URL contains the token, but the page's own forms need to send their origin.
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
} as const;

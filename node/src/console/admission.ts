// What the server answers: the page that was opened with the address on the terminal, and no other that the same browser shows.
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';

export interface Address {
  /** `127.0.0.1:41234`, as the browser names it. */
  readonly host: string;
  /** The first part of every path. */
  readonly token: string;
}

export type Admission =
  | { readonly path: string; readonly query: string }
  | { readonly refused: number; readonly reason: string };

/** The path behind the token, or why there is no answer. */
export function admit(url: string, headers: IncomingHttpHeaders, address: Address): Admission {
  // A name that an attacker lets point here (DNS rebinding) stands in Host.
  if (headers.host !== address.host)
    return { refused: 421, reason: `this console answers at ${address.host} only` };
  const [path = '', query = ''] = splitOnce(url, '?');
  const [, token = '', ...rest] = path.split('/');
  if (!isSame(token, address.token))
    return {
      refused: 403,
      reason: 'open the whole address that `binnacle console` has printed; it is new at each start',
    };
  const isPage = rest.length === 1 && rest[0] === '';
  const { origin, 'sec-fetch-site': site = 'none' } = headers;
  const isForeign = origin !== undefined && origin !== `http://${address.host}`;
  // A link to the page may stand anywhere, such as in a terminal that is a page itself.
  if (isForeign || (!isPage && site !== 'same-origin' && site !== 'none'))
    return { refused: 403, reason: 'another page has asked' };
  return { path: rest.join('/'), query };
}

/** Takes equally long for all tokens. */
function isSame(given: string, token: string): boolean {
  const hash = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(hash(given), hash(token));
}

function splitOnce(text: string, separator: string): string[] {
  const at = text.indexOf(separator);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)];
}

/** Nothing but the console's own files runs, is loaded or asked; and no other page may show it. */
export const PAGE_HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; " +
    "frame-ancestors 'none'; base-uri 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  // The address holds the token; forms of the page itself need its origin.
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
} as const;

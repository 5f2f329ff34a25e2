import { expect, test } from 'vitest';
import { admit } from './admission.ts';

const address = { host: '127.0.0.1:4000', token: 'secret' };
const ask = (url: string, headers: Record<string, string> = {}) =>
  admit(url, { host: address.host, ...headers }, address);

test('the page and its API requests are admitted', () => {
  expect(ask('/secret/')).toEqual({ path: '', query: '' });
  const own = { origin: 'http://127.0.0.1:4000', 'sec-fetch-site': 'same-origin' };
  expect(ask('/secret/api/put?a?b', own)).toEqual({ path: 'api/put', query: 'a?b' });
  // A link in a browser-based terminal.
  expect(ask('/secret/', { 'sec-fetch-site': 'cross-site' })).toEqual({ path: '', query: '' });
});

test.each([
  ['without the token', '/api/tree', {}],
  ['with a wrong token', '/secreT/api/tree', {}],
  ['for another host name, as in DNS rebinding', '/secret/', { host: 'evil.example:4000' }],
  ['for localhost, which is another origin', '/secret/', { host: 'localhost:4000' }],
  ['from another page', '/secret/api/put', { origin: 'http://evil.example' }],
  ['from a frame without an origin', '/secret/api/put', { origin: 'null' }],
  ['from another site', '/secret/api/tree', { 'sec-fetch-site': 'cross-site' }],
  ['from another port of this machine', '/secret/api/tree', { 'sec-fetch-site': 'same-site' }],
])('a request is rejected %s', (_, url, headers) => {
  expect(ask(url, headers)).toHaveProperty('refused');
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { grpcProxyFor, proxyFor } from './proxy-settings.ts';

const PROXY = 'http://gateway.example:3128/';
const TARGET = { protocol: 'https:', hostname: 's3.example.com' };

test.each([
  ['https:', { HTTPS_PROXY: PROXY }, PROXY],
  ['https:', { HTTP_PROXY: PROXY }, undefined],
  ['http:', { HTTP_PROXY: PROXY }, PROXY],
  ['http:', { HTTPS_PROXY: PROXY }, undefined],
  ['https:', { https_proxy: PROXY, HTTPS_PROXY: 'http://other.example' }, PROXY],
  ['https:', { https_proxy: '', HTTPS_PROXY: ' gateway.example:3128\n' }, PROXY],
  ['https:', { HTTPS_PROXY: PROXY, no_proxy: 'example.com', NO_PROXY: 'other' }, undefined],
  ['https:', { HTTPS_PROXY: 'socks5://gateway.example', NO_PROXY: '*' }, undefined],
])('a request over %s with %j uses %s', (protocol, env, expected) => {
  expect(proxyFor({ ...TARGET, protocol }, env)?.url.href).toBe(expected);
});

test.each([
  ['s3.example.com', 'example.com', true],
  ['s3.example.com', 'localhost, .EXAMPLE.com', true],
  ['s3.example.com.', '*.example.com', true],
  ['s3.example.com', 'example.com:443', true],
  ['s3.example.com', 'example.com:9000', false],
  ['s3.example.com', 'ample.com,,.', false],
  ['192.0.2.7', '192.0.2.0/24', true],
  ['192.0.2.7', '192.0.2.7:443', true],
  ['192.0.2.7', '192.0.2.8/29,2.7,192.0.2.0/33,::/0', false],
  ['[2001:db8::7]', '2001:db8::/32', true],
  ['[2001:db8::7]', '2001:db8:0::7', true],
  ['[2001:db8::7]', '[2001:db8::7]:443', true],
])('%s with NO_PROXY=%s is direct: %s', (hostname, NO_PROXY, isDirect) => {
  const proxy = proxyFor({ ...TARGET, hostname }, { HTTPS_PROXY: PROXY, NO_PROXY });
  expect(proxy === undefined).toBe(isDirect);
});

test.each(['socks5://me:secret@host', 'http://me:secret%@host', 'http://me:1/secret@host'])(
  'HTTPS_PROXY=%s is rejected without showing the password',
  (HTTPS_PROXY) => {
    const choose = () => proxyFor(TARGET, { HTTPS_PROXY });
    expect(choose).toThrow(/^HTTPS_PROXY is not a valid/);
    expect(choose).not.toThrow(/secret/);
  },
);

test('any value gives a proxy, a direct connection or the error about the variable', async () => {
  const pieces = [
    'http://',
    '192.0.2.7',
    '::',
    '[',
    ']',
    '/',
    ':',
    '.',
    '*',
    ',',
    '%',
    '@',
    '9',
    'a',
  ];
  const text = fc.string({ unit: fc.constantFrom(...pieces) });
  const host = fc.constantFrom('a', '192.0.2.7', '[::9]');
  const property = fc.property(host, text, text, (hostname, HTTPS_PROXY, NO_PROXY) => {
    try {
      proxyFor({ ...TARGET, hostname }, { HTTPS_PROXY, NO_PROXY });
    } catch (error) {
      expect(String(error)).toContain('HTTPS_PROXY is not a valid');
    }
  });
  await fc.assert(property, { numRuns: 2_000 });
});

test.each([
  ['db.example:2379', { HTTPS_PROXY: PROXY, https_proxy: 'other' }, PROXY],
  ['[fd00::1]:2379', { https_proxy: PROXY }, PROXY],
  ['db.example:2379', { HTTP_PROXY: PROXY }, undefined],
  ['db.example:2379', { HTTPS_PROXY: PROXY, no_proxy: 'example:2379' }, undefined],
  ['127.0.0.2:2379', { HTTPS_PROXY: PROXY }, undefined],
  ['[::1]:2379', { HTTPS_PROXY: PROXY }, undefined],
])('gRPC reaches %s with %j through %s', (address, env, expected) => {
  expect(grpcProxyFor(address, env)?.href).toBe(expected);
});

import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { environmentLines } from './environment.ts';

const access = {
  endpoints: ['https://127.0.0.1:1', 'https://[::1]:2'],
  caFile: '/Bü\'ro "2"/$HOME/`x`\\n/ca.crt',
  certFile: '/plain/client.crt',
  keyFile: "/'/client.key",
};

test('paths survive evaluation by a shell', () => {
  const print =
    'printf "%s|" "$ETCDCTL_ENDPOINTS" "$ETCDCTL_CACERT" "$ETCDCTL_CERT" "$ETCDCTL_KEY"';
  const script = [...environmentLines(access), print].join('\n');
  const values = execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('|');
  const { endpoints, caFile, certFile, keyFile } = access;
  expect(values).toEqual([endpoints.join(','), caFile, certFile, keyFile, '']);
});

test('uses the syntax and quoting of fish', () => {
  expect(environmentLines(access, 'fish').slice(1, 3)).toEqual([
    `set -gx ETCDCTL_CACERT '/Bü\\'ro "2"/$HOME/\`x\`\\\\n/ca.crt'`,
    'set -gx ETCDCTL_CERT /plain/client.crt',
  ]);
});

test('a cluster without TLS unsets the certificates of another one', () => {
  const plain = { ...access, caFile: undefined, certFile: undefined, keyFile: undefined };
  expect(environmentLines(plain).slice(1)).toEqual([
    'unset ETCDCTL_CACERT',
    'unset ETCDCTL_CERT',
    'unset ETCDCTL_KEY',
  ]);
});

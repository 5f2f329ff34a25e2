import { afterEach, expect, test, vi } from 'vitest';
import { parseLine } from '../../terminal/flags.ts';
import { DISCOVERY_FLAGS, discoveredEndpoints, discoveredServerName } from './discovery.ts';

afterEach(() => void vi.restoreAllMocks());

const RECORDS: Readonly<Record<string, readonly { name: string; port: number }[]>> = {
  '_etcd-client-ssl._tcp.example.com': [{ name: 'm1.example.com.', port: 2379 }],
  '_etcd-client._tcp.example.com': [{ name: 'm2.example.com', port: 2389 }],
  '_etcd-client-green._tcp.example.com': [{ name: 'm3.example.com', port: 2379 }],
};

function discover(...line: string[]): Promise<string[] | undefined> {
  const { flags } = parseLine(line, DISCOVERY_FLAGS);
  return discoveredEndpoints(flags, async (query) => {
    const records = RECORDS[query];
    if (records === undefined) throw new Error(`querySrv ENOTFOUND ${query}`);
    return records;
  });
}

test('endpoints come from both the TLS and the plain service', async () => {
  const both = ['https://m1.example.com:2379', 'http://m2.example.com:2389'];
  expect(await discover('-d', 'example.com')).toEqual(both);
  expect(await discover()).toBeUndefined();
});

test('a service may have a suffix', async () => {
  const line = ['--discovery-srv', 'example.com', '--discovery-srv-name', 'green'];
  expect(await discover(...line)).toEqual(['http://m3.example.com:2379']);
});

test('secure discovery accepts only TLS endpoints, verified against the domain', async () => {
  const told = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const line = ['-d', 'example.com', '--insecure-discovery=false'];
  expect(await discover(...line)).toEqual(['https://m1.example.com:2379']);
  expect(told).toHaveBeenCalledWith(
    'ignoring discovered insecure endpoint "http://m2.example.com:2389"\n',
  );
  expect(discoveredServerName(parseLine(line, DISCOVERY_FLAGS).flags)).toBe('example.com');
});

test('without records, the error names the queries', async () => {
  await expect(discover('-d', 'example.org')).rejects.toThrow(
    /no endpoints found .*_etcd-client-ssl._tcp.example.org.*_etcd-client._tcp.example.org/,
  );
});

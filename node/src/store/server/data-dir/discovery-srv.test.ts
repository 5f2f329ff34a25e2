import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { clusterFromSrv } from './discovery-srv.ts';

const ADDRESSES: Readonly<Record<string, string>> = {
  'm1.example.com': '10.0.1.1',
  'm2.example.com': '10.0.1.2',
};

function discover(advertised: string, services: readonly string[]): Promise<string> {
  const config = {
    name: 'infra1',
    advertisePeerUrls: [advertised],
    discoverySrv: 'example.com',
    discoverySrvName: '',
  };
  return clusterFromSrv(config, SILENT_LOGGER, {
    resolveSrv: async (query) => {
      if (!services.some((service) => query === `_${service}._tcp.example.com`))
        throw new Error(`querySrv ENOTFOUND ${query}`);
      return ['m1', 'm2'].map((host) => ({ name: `${host}.example.com`, port: 2380 }));
    },
    findAddress: async (host) => ADDRESSES[host] ?? host,
  });
}

test.each(['http://m2.example.com:2380', 'http://10.0.1.2:2380'])(
  'a member finds itself in the records when it advertises %s',
  async (advertised) => {
    expect(await discover(advertised, ['etcd-server'])).toBe(
      '0=http://m1.example.com:2380,infra1=http://m2.example.com:2380',
    );
  },
);

test('records of the two services are separate members', async () => {
  const found = await discover('http://10.9.9.9:2380', ['etcd-server', 'etcd-server-ssl']);
  const names = found.split(',').map((member) => member.split('=')[0]);
  expect(names).toEqual(['0', '1', '2', '3']);
});

test('without records, the error lists the queries', async () => {
  await expect(discover('http://10.0.1.2:2380', [])).rejects.toThrow(
    /no members found .*_etcd-server-ssl._tcp.example.com.*_etcd-server._tcp.example.com/,
  );
});

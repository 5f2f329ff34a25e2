import { describe, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { jsonFromMembers, type ClusterMember } from '../apply/index.ts';
import { planNewCluster, planJoin, type PeerGet } from './bootstrap-plan.ts';
import { buildConfig } from '../server-flags/build-config.ts';

const CLUSTER = 'a=http://127.0.0.1:23901,b=http://127.0.0.1:23902,c=http://127.0.0.1:23903';
const LOCAL = 'http://127.0.0.1:23901';

const config = (flags: Record<string, string> = {}) =>
  buildConfig(
    new Map(Object.entries({ name: 'a', 'initial-advertise-peer-urls': LOCAL, ...flags })),
  );

const member = (id: bigint, port: number, fields: Partial<ClusterMember> = {}): ClusterMember => ({
  id,
  peerUrls: [`http://127.0.0.1:${port}`],
  isLearner: false,
  name: '',
  clientUrls: [],
  ...fields,
});

/** `m3.example` resolves to 127.0.0.1, and other names do not resolve. */
const find = (host: string): Promise<string> => {
  if (host === 'm3.example') return Promise.resolve('127.0.0.1');
  if (/^[\d.]+$/.test(host)) return Promise.resolve(host);
  return Promise.reject(new Error(`getaddrinfo ENOTFOUND ${host}`));
};

const nobody: PeerGet = () => Promise.reject(new Error('connection refused'));
const responding =
  (members: readonly ClusterMember[], url?: string): PeerGet =>
  (asked, route) =>
    url === undefined || asked === url
      ? Promise.resolve({ body: jsonFromMembers(members), clusterId: 77n })
      : nobody(asked, route);

describe('bootstrapping a cluster', () => {
  const found = (get: PeerGet, flags?: Record<string, string>, cluster = CLUSTER) =>
    planNewCluster(config(flags), cluster, get, SILENT_LOGGER, find);

  test('assigns the same member IDs as etcd', async () => {
    const plan = await found(nobody);
    expect(plan.clusterId).toBe(0x505a7d8573a646fbn);
    expect(plan.localId).toBe(0x8425f172696c3d59n);
    expect(plan.members.map((one) => one.name)).toEqual(['a', 'b', 'c']);
    expect(plan.remotes).toEqual([]);
  });

  test('treats a host name and its address as equal', async () => {
    const named = CLUSTER.replace('127.0.0.1:23901', 'm3.example:23901');
    expect((await found(nobody, {}, named)).members[0]?.peerUrls).toEqual([
      'http://m3.example:23901',
    ]);
    const unknown = CLUSTER.replace('127.0.0.1:23901', 'm4.example:23901');
    await expect(found(nobody, {}, unknown)).rejects.toThrow('differs from');
  });

  test('is rejected if this member has run before', async () => {
    const published = [member(0x8425f172696c3d59n, 23901, { clientUrls: ['http://x:1'] })];
    await expect(found(responding(published))).rejects.toThrow('has already been bootstrapped');
    const known = [member(0x8425f172696c3d59n, 23901)];
    expect((await found(responding(known))).members).toHaveLength(3);
  });

  test.each<[string, Record<string, string>, string, string]>([
    ['a member that is not listed', { name: 'x' }, CLUSTER, 'is not listed in --initial-cluster'],
    [
      'URLs that others do not know',
      { 'initial-advertise-peer-urls': 'http://127.0.0.1:1' },
      CLUSTER,
      'use the same URLs in both flags',
    ],
    ['duplicate URLs', {}, `${CLUSTER},d=${LOCAL}`, 'twice'],
  ])('is rejected for %s', async (_, flags, cluster, message) => {
    await expect(found(nobody, flags, cluster)).rejects.toThrow(message);
  });
});

describe('joining a cluster', () => {
  const running = [
    member(11n, 23901),
    member(12n, 23902, { name: 'b', clientUrls: ['http://b:1'] }),
    member(13n, 23903, { name: 'c', isLearner: true }),
  ];
  const join = (get: PeerGet, cluster = CLUSTER, flags: Record<string, string> = {}) => {
    const existing = config({ 'initial-cluster-state': 'existing', ...flags });
    return planJoin(existing, cluster, get, SILENT_LOGGER, find);
  };

  test('takes the IDs from the first member that responds', async () => {
    const plan = await join(responding(running, 'http://127.0.0.1:23903'));
    expect(plan).toMatchObject({ clusterId: 77n, localId: 11n, remotes: running });
    expect(plan.members.map((one) => [one.id, one.name, one.isLearner])).toEqual([
      [11n, 'a', false],
      [12n, 'b', false],
      [13n, 'c', true],
    ]);
  });

  test('treats a host name and its address as equal', async () => {
    const named = CLUSTER.replace('127.0.0.1:23903', 'm3.example:23903');
    const plan = await join(responding(running), named);
    expect(plan.members.map((one) => [one.id, one.name])).toContainEqual([13n, 'c']);
  });

  test('does not check the advertised URLs, because the cluster already has them', async () => {
    const flags = { 'initial-advertise-peer-urls': 'http://localhost:2380' };
    expect((await join(responding(running), CLUSTER, flags)).localId).toBe(11n);
  });

  test('trusts the majority, because a lagging peer may still list a predecessor at the same address', async () => {
    const behind = [member(9n, 23901), running[1]!, running[2]!];
    const four = `${CLUSTER},d=http://127.0.0.1:23904`;
    const fourth = member(14n, 23904);
    const get: PeerGet = (asked, route) =>
      responding([...(asked.endsWith('2') ? behind : running), fourth])(asked, route);
    expect((await join(get, four)).localId).toBe(11n);
  });

  test('requires a reachable member', async () => {
    await expect(join(nobody)).rejects.toThrow('cannot fetch cluster info from peer urls');
  });

  test('requires all members to be listed with their current URLs', async () => {
    await expect(join(responding(running.slice(1)))).rejects.toThrow('member count is unequal');
    const moved = [running[0]!, running[1]!, member(13n, 9)];
    await expect(join(responding(moved))).rejects.toThrow('--initial-cluster lacks member d at');
  });

  test('ignores the URL scheme under a TLS policy', async () => {
    const secured = running.map((one) => ({
      ...one,
      peerUrls: one.peerUrls.map((url) => url.replace('http:', 'https:')),
    }));
    await expect(join(responding(secured))).rejects.toThrow('--initial-cluster lacks member');
    const following = config({ 'initial-cluster-state': 'existing', 'tls-dir': '/tls' });
    const plan = await planJoin(following, CLUSTER, responding(secured), SILENT_LOGGER);
    expect(plan.members.map((one) => one.id)).toEqual([11n, 12n, 13n]);
    expect(plan.remotes).toEqual(secured);
  });
});

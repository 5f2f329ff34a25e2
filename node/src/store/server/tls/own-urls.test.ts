import { beforeEach, expect, test } from 'vitest';
import { EtcdError, SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import type { TlsPolicy } from '../../server-flags/tls-policy.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { OwnUrls, advertisedUrls } from './own-urls.ts';
import type { LiveTls } from '../../tls/tls-policy.ts';
import { buildConfig } from '../../server-flags/build-config.ts';

const config = buildConfig(
  new Map([
    ['initial-advertise-peer-urls', 'http://a:2380'],
    ['advertise-client-urls', 'http://a:2379,http://b:2379'],
  ]),
);

interface Own {
  readonly id: bigint;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

let clock: FakeClock;
let policy: TlsPolicy;
let own: Own | undefined;
let calls: string[];
/** Outcomes that replace success for the next calls. */
let outcomes: (Error | 'no answer')[];
let urls: OwnUrls;

const live = () => ({ current: policy }) as LiveTls; // only these fields are used

beforeEach(() => {
  clock = new FakeClock();
  policy = { accept: 'both', advertise: 'http' };
  own = { id: 1n, peerUrls: ['http://a:2380'], clientUrls: ['http://b:2379', 'http://a:2379'] };
  calls = [];
  outcomes = [];
  const apply = async (call: string, change: Partial<Own>): Promise<void> => {
    calls.push(call);
    const outcome = outcomes.shift();
    if (outcome instanceof Error) throw outcome;
    if (outcome === 'no answer') return new Promise(() => {});
    own = own && { ...own, ...change };
  };
  const member = {
    config,
    localId: 1n,
    logger: SILENT_LOGGER,
    world: { clock },
    membership: { get: () => own, list: () => (own ? [own] : []) },
    updateMember: (id: bigint, peerUrls: readonly string[]) =>
      apply(`update ${id} ${peerUrls.join()}`, { peerUrls }),
    propose: ({ clusterMemberAttrSet }: Partial<InternalRaftRequest>) => {
      const { clientUrls } = clusterMemberAttrSet!.memberAttributes!;
      return apply(`publish ${clientUrls.join()}`, { clientUrls });
    },
  };
  urls = new OwnUrls(member, {
    get current() {
      return policy;
    },
  } as LiveTls); // as above
});

const UPDATE = 'update 1 https://a:2380';
const PUBLISH = 'publish https://a:2379,https://b:2379';

test('the configured URLs are advertised with the policy’s scheme', () => {
  expect(advertisedUrls(config, undefined).peer).toEqual(['http://a:2380']);
  policy = { accept: 'mutual', advertise: 'https' };
  expect(advertisedUrls(config, live())).toEqual({
    peer: ['https://a:2380'],
    client: ['https://a:2379', 'https://b:2379'],
  });
});

test('nothing is proposed if the URLs already match in any order, or the member is removed', async () => {
  urls.check();
  own = undefined;
  policy = { accept: 'both', advertise: 'https' };
  urls.check();
  await clock.run(20_000, 100);
  expect(calls).toEqual([]);
});

test('peer URLs are updated, then client URLs are published, once', async () => {
  policy = { accept: 'both', advertise: 'https' };
  urls.check();
  urls.check();
  await clock.run(20_000, 100);
  expect(calls).toEqual([UPDATE, PUBLISH]);
});

test('a change that fails or gets no response is retried until it succeeds', async () => {
  policy = { accept: 'both', advertise: 'https' };
  outcomes = [new EtcdError('NoLeader'), 'no answer', new EtcdError('Timeout')];
  urls.check();
  await clock.run(20_000, 100);
  expect(calls).toEqual([UPDATE, UPDATE, UPDATE, UPDATE, PUBLISH]);
});

test('a policy that is reverted meanwhile is applied too', async () => {
  policy = { accept: 'both', advertise: 'https' };
  outcomes = ['no answer'];
  urls.check();
  await clock.run(500, 100);
  own = own && { ...own, peerUrls: ['https://a:2380'] };
  policy = { accept: 'both', advertise: 'http' };
  urls.check();
  await clock.run(20_000, 100);
  expect(calls).toEqual([UPDATE, 'update 1 http://a:2380']);
  expect(own?.peerUrls).toEqual(['http://a:2380']);
});

test('nothing is retried after stopping', async () => {
  policy = { accept: 'both', advertise: 'https' };
  outcomes = ['no answer'];
  urls.check();
  await clock.run(500, 100);
  urls.stop();
  await clock.run(20_000, 100);
  expect(calls).toEqual([UPDATE]);
});

// The check with which a rollout finds out whether a member serves its clients.
import { expect, test } from 'vitest';
import { openClient } from '../../../node/src/operations/cluster-access/access.ts';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { clientCheck } from '../../../node/src/operations/reconcile/rollout/client-check.ts';
import { testClient } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { Installation } from './installation.ts';

const CLIENTS = [
  testClient({ name: 'shop', limits: { keys: 1 } }),
  testClient({ name: 'reader', permissions: [{ key: 'a', rangeEnd: 'c', access: 'read' }] }),
  testClient({ name: 'writer', permissions: [{ key: 'one', access: 'write' }] }),
];
const RELEASE = "the release's credentials";

test.each(variants(['mutual', 'server', 'plain'] as const))(
  'it finds whom a flag locks out, and writes no key, with tls.mode %s',
  async (mode) => {
    await using site = await Installation.install({ mode }, CLIENTS);
    await site.reconcile();
    const check = clientCheck(site.api, () => new Date(), Number(site.address.split(':')[1]));
    const rejected = async () => (await check(site.kit, '127.0.0.1')).map(({ caller }) => caller);
    const revision = async () => {
      using root = openClient(site.access);
      return (await root.range('any')).revision;
    };

    const before = await revision();
    expect(await check(site.kit, '127.0.0.1')).toEqual([]);
    expect(await revision()).toBe(before);

    await site.restartMember(['--max-request-bytes=200']);
    expect(await rejected()).toEqual([RELEASE, 'client shop', 'client writer']);
    if (mode !== 'mutual') return;
    await site.restartMember(['--client-cert-allowed-hostname=shop.example.com']);
    expect(await rejected()).toEqual([RELEASE, ...CLIENTS.map(({ name }) => `client ${name}`)]);
  },
);

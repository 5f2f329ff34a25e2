// The audit log's caches and lists stay small, whatever keys, names and headers clients send.
import { expect, test } from 'vitest';
import { FakeCall } from '../../api/testing/fake-call.ts';
import { ApplierUnderTest } from '../../apply/testing/applier-under-test.ts';
import { longText, retainedBytes } from '../../../foundation/platform/testing/retained-memory.ts';
import { DeleteRangeRequest, PutRequest } from '../../../foundation/wire/gen/rpc.ts';
import { Callers } from './caller.ts';
import { trackChanges } from './changes.ts';
import { Policy } from './policy.ts';

const MIB = 1024 ** 2;

test.each(['user-agent', 'x-request-id'])('callers with a long %s header', async (name) => {
  const callers = new Callers();
  const callerOf = (port: number) => {
    const headers = { [name]: longText(String(port), 60_000) };
    const call = Object.assign(new FakeCall(headers), { remoteAddress: `[::1]:${port}`, headers });
    return callers.of({ call, user: '' });
  };
  const bytes = await retainedBytes(() => {
    for (let port = 0; port < 900; port++) callerOf(port).beginningFor('put');
  });
  expect(bytes).toBeLessThan(24 * MIB);
  expect(callerOf(1).beginningFor('get').text).toContain('"address":"[::1]:1"');
});

test('the rules of users with long names', async () => {
  const policy = new Policy({ rules: [{ level: 'metadata' }] });
  const verbs = ['authenticate'];
  const level = policy.levelOf('', verbs, undefined);
  const bytes = await retainedBytes(() => {
    for (let i = 0; i < 100; i++) policy.levelOf(longText(String(i), MIB / 2), verbs, undefined);
  });
  expect(bytes).toBeLessThan(8 * MIB);
  expect(policy.levelOf('', verbs, undefined)).toBe(level);
});

test('a deletion lists only as many long keys as make up 2 MiB', async () => {
  const applier = await ApplierUnderTest.start();
  const takeChanges = trackChanges(applier.store);
  for (let i = 1; i <= 4; i++) {
    applier.apply({ put: PutRequest.create({ key: new Uint8Array(MIB).fill(i) }) });
    expect(takeChanges().first.length).toBe(1);
  }
  const all = Uint8Array.of(0);
  applier.apply({ deleteRange: DeleteRangeRequest.create({ key: all, rangeEnd: all }) });
  const { count, first } = takeChanges();
  expect([count, first.length]).toEqual([4, 2]);
});

// In blocking mode, a call is recorded before it executes, and the client learns its true outcome
// if the log fails.
import { expect, test } from 'vitest';
import { interceptMethod, unary } from '../../api/index.ts';
import { FakeCall, statusOf } from '../../api/testing/fake-call.ts';
import { realClock } from '../../../foundation/platform/index.ts';
import { KVService, PutRequest, PutResponse } from '../../../foundation/wire/gen/rpc.ts';
import { ClientRequest } from '../requests/client-request.ts';
import { methodOf } from '../requests/methods.ts';
import { MethodRecords } from './method-records.ts';
import { Callers } from './caller.ts';
import { Policy } from './policy.ts';
import { Records } from './records.ts';

/**
 * Runs a put while the given log writes fail. `done` among the records marks when the handler ran.
 */
async function put(...failing: number[]) {
  const lines: string[] = [];
  let writes = 0;
  const records = new Records({ clock: realClock, member: 'm1', start: 'x', isBlocking: true });
  const settled = async () => {
    if (failing.includes(++writes)) throw new Error('ENOSPC');
  };
  const add = (line: string) => lines.push(/"stage":"\w+"|"code":"\w+"/.exec(line)![0]) > 0;
  records.writeTo({ add, settled, lastSeq: 1 });
  const method = unary(KVService.put, () => {
    lines.push('done');
    return PutResponse.create();
  });
  const of = new MethodRecords(methodOf(method), records);
  const policy = new Policy({ rules: [{ level: 'metadata' }] });
  const callers = new Callers();
  const followed = interceptMethod(method, (call, message) => {
    const request = new ClientRequest(methodOf(method), call, message, '');
    const record = of.begin(policy, callers.of(request), request);
    return record?.announce()?.then(() => record);
  });
  const respond = async () =>
    followed.kind === 'unary' &&
    Promise.resolve(followed.handler(PutRequest.create(), new FakeCall()));
  return { told: await respond().then(() => 'OK', statusOf), lines };
}

const ASKED = '"stage":"asked"';

test('the request is recorded, then executed, then its outcome is recorded', async () => {
  expect(await put()).toEqual({ told: 'OK', lines: [ASKED, 'done', '"code":"OK"'] });
});

test('a request that cannot be recorded is not executed', async () => {
  const { told, lines } = await put(1);
  expect(told).toMatch(/^Unavailable: the request was not executed: .*ENOSPC/);
  expect(lines).toEqual([ASKED, '"code":"Unavailable"']);
});

test('an executed request is reported as executed even if its outcome cannot be recorded', async () => {
  const { told, lines } = await put(2);
  expect(told).toMatch(/^Internal: the request was executed and cannot be undone/);
  expect(lines).toEqual([ASKED, 'done', '"code":"OK"']);
});

// Single-key requests are written directly as bytes and all others as strings. The output must be
// identical.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { FakeCall } from '../../api/testing/fake-call.ts';
import { unary } from '../../api/index.ts';
import { DEFAULT_AUDIT_POLICY } from '../../server-flags/audit-policy.ts';
import { realClock } from '../../../foundation/platform/index.ts';
import {
  KVService,
  PutRequest,
  PutResponse,
  ResponseHeader,
} from '../../../foundation/wire/gen/rpc.ts';
import { writeNumber } from './bytes.ts';
import { ClientRequest } from '../requests/client-request.ts';
import { methodOf } from '../requests/methods.ts';
import { MethodRecords } from './method-records.ts';
import { Callers } from './caller.ts';
import { newChain } from './chain.ts';
import { Policy } from './policy.ts';
import { Records } from './records.ts';
import { AuditWriter } from './writer.ts';

/** Returns the lines for puts of these keys, each with an optional client request ID. */
async function linesOf(puts: readonly (readonly [key: string, id?: string])[], member = 'm1') {
  const records = new Records({ clock: realClock, member, start: '1f', isBlocking: false });
  let text = '';
  const write = async (batches: readonly { readonly bytes: Uint8Array }[]) => {
    for (const { bytes } of batches) text += Buffer.from(bytes).toString();
    return batches.length;
  };
  const writer = new AuditWriter({
    clock: realClock,
    logger: SILENT_LOGGER,
    place: newChain(),
    droppedRecord: String,
    output: { write, close: async () => {} },
  });
  records.writeTo(writer);
  const put = methodOf(unary(KVService.put, () => PutResponse.create()));
  const method = new MethodRecords(put, records);
  const policy = new Policy(DEFAULT_AUDIT_POLICY);
  const callers = new Callers();
  for (const [key, id] of puts) {
    const headers = { 'user-agent': 'grpc-go/1.83.2', ...(id && { 'x-request-id': id }) };
    const call = new FakeCall(headers, 'kube-apiserver');
    const request = new ClientRequest(
      put,
      call,
      PutRequest.create({ key: Buffer.from(key) }),
      'ann',
    );
    const response = PutResponse.create({
      header: ResponseHeader.create({ revision: 4_294_967_301 }),
    });
    void method.begin(policy, callers.of(request), request)?.completed(response);
  }
  await writer.settled();
  return text
    .trimEnd()
    .split('\n')
    .map((line) => Object.entries(JSON.parse(line)));
}

test('a fast-path record has the same fields as any other, in the same order', async () => {
  const [usual = [], given = [], umlaut = []] = await linesOf([['/a/b'], ['/a/b', 'x1'], ['/ä']]);
  const varying = new Set(['seq', 'time', 'requestId', 'latencyMicros', 'hash']);
  const fixed = (fields: [string, unknown][]) =>
    fields.map(([name, value]) => (varying.has(name) ? [name] : [name, value]));
  expect(fixed(usual)).toEqual(fixed(given.filter(([name]) => name !== 'hash')));
  expect(usual).toContainEqual(['keys', [{ key: '/a/b' }]]);
  expect(usual).toContainEqual(['revision', 4_294_967_301]);
  expect(usual).toContainEqual(['requestId', '1f-1']);
  expect(umlaut).toContainEqual(['keys', [{ key: '/ä' }]]);
});

test('records fit even if the member name is very long', async () => {
  const name = 'm'.repeat(5_000);
  const puts = Array.from({ length: 50 }, (_, i) => [`/a/${i}`] as const);
  const lines = await linesOf(puts, name);
  expect(lines).toHaveLength(50);
  for (const fields of lines) expect(fields).toContainEqual(['member', name]);
});

test('numbers are written correctly', async () => {
  await fc.assert(
    fc.property(fc.maxSafeNat(), (value) => {
      const target = Buffer.alloc(20);
      expect(target.toString('latin1', 1, writeNumber(target, 1, value))).toBe(String(value));
    }),
  );
  expect(writeNumber(Buffer.alloc(20), 0, 0)).toBe(1);
});

// Passwords and tokens never appear in records at any level. Values appear only if the policy
// includes them.
import { expect, test } from 'vitest';
import type { CallContext } from '../../../foundation/base/index.ts';
import type { Registration } from '../../api/index.ts';
import { FakeCall } from '../../api/testing/fake-call.ts';
import { AUDIT_VERBS, type AuditPolicy } from '../../server-flags/audit-policy.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import * as rpc from '../../../foundation/wire/gen/rpc.ts';
import {
  CampaignRequest,
  CampaignResponse,
  ElectionService,
} from '../../../foundation/wire/gen/v3election.ts';
import { LockService, UnlockRequest, UnlockResponse } from '../../../foundation/wire/gen/v3lock.ts';
import { METHOD_MESSAGES } from '../../../foundation/wire/gen/json-fields.ts';
import { decode, type Codec, type Method } from '../../../foundation/wire/index.ts';
import { messageFromJson } from '../../../foundation/wire/json/from-json.ts';
import { shapeOf } from '../../../foundation/wire/json/shape.ts';
import { ClientRequest } from '../requests/client-request.ts';
import { methodOf, verbOf } from '../requests/methods.ts';
import { MethodRecords } from './method-records.ts';
import { Callers } from './caller.ts';
import { Policy } from './policy.ts';
import { Records } from './records.ts';
import { realClock } from '../../../foundation/platform/index.ts';

const TOKEN = 'a-token-in-the-header';

/** Returns the record of a call to `method` that returns `response`. */
function recorded<Req, Res>(
  method: Method<Req, Res>,
  request: Req,
  response: Res,
  rules: AuditPolicy['rules'],
): string {
  const lines: string[] = [];
  const records = new Records({ clock: realClock, member: 'm1', start: 'x', isBlocking: false });
  records.writeTo({
    add: (line: string) => lines.push(line) > 0,
    settled: async () => {},
    lastSeq: 1,
  });
  const known = methodOf({ kind: 'unary', path: method.path, method } as Registration);
  const of = new MethodRecords(known, records);
  const call: CallContext = new FakeCall({ token: TOKEN, authorization: TOKEN }, 'cn');
  const policy = new Policy({ rules });
  const described = new ClientRequest(known, call, request, 'alice');
  const record = of.begin(policy, new Callers().of(described), described);
  void record?.completed(response);
  void record?.failed(new Error('no'));
  return lines.join('\n');
}

/** Builds a message in which every potentially secret field contains its own name. */
function filled(type: string): Record<string, unknown> {
  return Object.fromEntries(
    shapeOf(type).fields.flatMap(
      ({ name, kind, repeated, type: inner = '' }): [string, unknown][] => {
        const text = `the-${name}`;
        if (kind === 'message') return [[name, repeated ? [filled(inner)] : filled(inner)]];
        if (kind === 'bytes') return [[name, btoa(text)]];
        return kind === 'string' ? [[name, repeated ? [text] : text]] : [];
      },
    ),
  );
}

const sample = (codec: Codec<unknown>, type: string): unknown =>
  decode(codec, messageFromJson(type, filled(type)));

test.each(Object.values(rpc.AuthService))('$path never logs a password or a token', (method) => {
  const [request, response] = METHOD_MESSAGES[method.path]!;
  const text = recorded(
    method as Method<unknown, unknown>,
    sample(method.request as Codec<unknown>, request),
    sample(method.response as Codec<unknown>, response),
    [{ level: 'response' }],
  );
  expect(text).toContain(`"verb":"${verbOf(method.path)}"`);
  expect(text).not.toMatch(/the-\w*(password|token)/i);
  expect(text).not.toContain(TOKEN);
  const hasName = shapeOf(request).fields.some(({ name }) => name === 'name');
  if (hasName) expect(text).toContain('the-name');
});

test('every method has a verb that policies accept', () => {
  const unknown = Object.keys(METHOD_MESSAGES).filter(
    (path) => !(AUDIT_VERBS as readonly string[]).includes(verbOf(path)),
  );
  expect(unknown).toEqual([]);
});

const bytes = (text: string) => new TextEncoder().encode(text);
const put = (key: string, value: string) =>
  rpc.RequestOp.create({
    requestPut: rpc.PutRequest.create({ key: bytes(key), value: bytes(value) }),
  });

test('a transaction logs only the values of keys that the policy selects', () => {
  const request = rpc.TxnRequest.create({
    compare: [rpc.Compare.create({ key: bytes('/secrets/a'), value: bytes('compared') })],
    success: [put('/config/a', 'open'), put('/secrets/a', 'closed')],
  });
  const kv = { key: bytes('/secrets/a'), value: bytes('read') };
  const range = rpc.RangeResponse.create({ kvs: [KeyValue.create(kv)] });
  const response = rpc.TxnResponse.create({
    responses: [rpc.ResponseOp.create({ responseRange: range })],
  });
  const text = recorded(rpc.KVService.txn, request, response, [
    { level: 'response', prefixes: ['/config/'] },
    { level: 'metadata' },
  ]);
  expect(text).toContain('"open"');
  expect(text).toContain('/secrets/a');
  expect(text).not.toMatch(/closed|compared|"read"/);
});

test.each([
  ['metadata', false, false],
  ['request', true, false],
  ['response', true, true],
] as const)('level %s', (level, tellsRequest, tellsResponse) => {
  const kv = { key: bytes('k'), value: bytes('before') };
  const request = rpc.PutRequest.create({ key: bytes('k'), value: bytes('now') });
  const response = rpc.PutResponse.create({ prevKv: KeyValue.create(kv) });
  const text = recorded(rpc.KVService.put, request, response, [{ level }]);
  expect([text.includes('"now"'), text.includes('"before"')]).toEqual([
    tellsRequest,
    tellsResponse,
  ]);
});

test.each([
  ['starts before a protected prefix', '/a', '/z', false],
  ['covers all keys', '\0', '\0', false],
  ['has no key', '', '/z', false],
  ['ends before the prefix', '/a', '/secrets/', true],
])('the value of a range comparison, where the range %s', (_, key, end, isShown) => {
  const compare = { key: bytes(key), rangeEnd: bytes(end), value: bytes('guess') };
  const request = rpc.TxnRequest.create({ compare: [rpc.Compare.create(compare)] });
  const text = recorded(rpc.KVService.txn, request, rpc.TxnResponse.create(), [
    { level: 'metadata', prefixes: ['/secrets/'] },
    { level: 'request' },
  ]);
  expect(text.includes('guess')).toBe(isShown);
});

test('the value of a campaign is hidden if its key may have a protected prefix', () => {
  const request = CampaignRequest.create({ name: bytes('/vote'), value: bytes('guess') });
  const text = recorded(ElectionService.campaign, request, CampaignResponse.create(), [
    { level: 'metadata', prefixes: ['/vote/6'] },
    { level: 'request' },
  ]);
  expect(text).toContain('"verb":"campaign"');
  expect(text).not.toContain('guess');
});

test('a rule for deletions under a prefix records an Unlock of such a key', () => {
  const request = UnlockRequest.create({ key: bytes('/config/a') });
  const text = recorded(LockService.unlock, request, UnlockResponse.create(), [
    { level: 'metadata', verbs: ['delete'], prefixes: ['/config/'] },
  ]);
  expect(text).toContain('"keys":[{"op":"delete","key":"/config/a"}]');
});

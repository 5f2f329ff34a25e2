// Measures the cost of auditing a put, from the call to the bytes written.
import { SILENT_LOGGER, type CallContext } from '../../../foundation/base/index.ts';
import type { Benchmarks, Operation } from '../../../foundation/base/testing/benchmark.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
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
import { ClientRequest } from '../requests/client-request.ts';
import { methodOf } from '../requests/methods.ts';
import { MethodRecords } from './method-records.ts';
import { Callers } from './caller.ts';
import { newChain } from './chain.ts';
import { Policy } from './policy.ts';
import { Records } from './records.ts';
import { AuditWriter } from './writer.ts';

/** Puts per batch. */
const PUTS = 100;

function puts(key: Uint8Array): Operation {
  // Records share a timestamp for a millisecond, so real time would make allocations vary.
  const clock = new FakeClock();
  const records = new Records({ clock, member: 'm1', start: '1f', isBlocking: false });
  const writer = new AuditWriter({
    clock: realClock,
    logger: SILENT_LOGGER,
    place: newChain(),
    output: { write: async (batches) => batches.length, close: async () => {} },
    droppedRecord: String,
  });
  records.writeTo(writer);
  const put = methodOf(unary(KVService.put, () => PutResponse.create()));
  const method = new MethodRecords(put, records);
  const policy = new Policy(DEFAULT_AUDIT_POLICY);
  const callers = new Callers();
  const call: CallContext = new FakeCall({ 'user-agent': 'grpc-go/1.83.2' }, 'kube-apiserver');
  const message = PutRequest.create({ key });
  const response = PutResponse.create({ header: ResponseHeader.create({ revision: 123_456 }) });
  return async () => {
    for (let i = 0; i < PUTS; i++) {
      const request = new ClientRequest(put, call, message, '');
      call.onApplied = undefined;
      void method.begin(policy, callers.of(request), request)?.completed(response);
    }
    clock.advance(1);
    await writer.settled();
  };
}

export const benchmarks: Benchmarks = {
  'audit: a put': {
    operationsPerCall: PUTS,
    calls: 50,
    start: () => puts(Buffer.from('/registry/pods/default/web-0001')),
  },
  'audit: a put with a binary key': {
    operationsPerCall: PUTS,
    calls: 50,
    start: () => puts(Buffer.alloc(32, 0xb7)),
  },
};

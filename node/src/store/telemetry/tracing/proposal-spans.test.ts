import { expect, test, vi } from 'vitest';
import type { Outcome } from '../../apply/index.ts';
import { currentSpan, withProposalSpans } from './proposal-spans.ts';
import { Span } from './span.ts';

test('a traced write receives its encoded proposal, from which the slow request log reads its keys', () => {
  const data = Uint8Array.of(1, 2, 3);
  const member = {
    submit: (_: unknown, outcome: Outcome) => outcome.proposed?.(data),
    propose: vi.fn(),
  };
  const outcome = { proposed: vi.fn(), applied: vi.fn(), failed: vi.fn() };
  const spanId = new Uint8Array(8);
  const context = { traceId: new Uint8Array(16), spanId, flags: 1, state: '' };
  const span = new Span(
    { nowMs: () => 0, newSpanId: () => spanId, ended() {} },
    { scope: 'etcd', name: 'put', attributes: {}, parentId: undefined, context },
  );
  const traced = withProposalSpans(member);
  currentSpan.run(span, () => traced.submit({}, outcome));
  expect(span.events).toMatchObject([{ name: 'Send raft proposal' }]);
  expect(outcome.proposed).toHaveBeenCalledWith(data);
});

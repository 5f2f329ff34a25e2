import { expect, test, vi } from 'vitest';
import type { MemberApi } from '../../api/index.ts';
import type { Outcome } from '../../apply/index.ts';
import { currentSpan, withProposalSpans } from './proposal-spans.ts';

test('a traced write receives its encoded proposal, from which the slow request log reads its keys', () => {
  const data = Uint8Array.of(1, 2, 3);
  const member = { submit: (_: unknown, outcome: Outcome) => outcome.proposed?.(data) };
  const outcome = { proposed: vi.fn(), applied: vi.fn(), failed: vi.fn() };
  const span = { addEvent: vi.fn() };
  const traced = withProposalSpans<MemberApi>(member as never);
  currentSpan.run(span as never, () => traced.submit({}, outcome));
  expect(span.addEvent).toHaveBeenCalledWith('Send raft proposal');
  expect(outcome.proposed).toHaveBeenCalledWith(data);
});

// Sampling: a client that sends trace context decides, and other calls are sampled at random.
import { expect, test } from 'vitest';
import { FakeCall } from '../../api/testing/fake-call.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { Tracer } from './tracer.ts';

const TRACE = '0af7651916cd43dd8448eb211c80319c';
const SPAN = 'b7ad6b7169203331';

function begin(samplesPerMillion: number, headers: Record<string, string>, chance = 0.5) {
  const clock = new FakeClock();
  const random = {
    uint32: () => chance * 2 ** 32,
    bytes: (length: number) => new Uint8Array(length).fill(7),
  };
  const tracer = new Tracer({ clock, random, samplesPerMillion, ended: () => {} });
  return tracer.begin(new FakeCall(headers));
}

test.each([
  [0, 0, false],
  [1, 0.000_000_5, true],
  [1, 0.000_001_5, false],
  [500_000, 0.49, true],
  [500_000, 0.51, false],
  [1_000_000, 0.999_999_999, true],
])('at %i per million, a call that draws %f is traced: %s', (rate, chance, isTraced) => {
  expect(begin(rate, {}, chance) !== undefined).toBe(isTraced);
});

test.each([
  ['sampled', `00-${TRACE}-${SPAN}-01`, 0, true],
  ['not sampled', `00-${TRACE}-${SPAN}-00`, 1_000_000, false],
  ['of a later version with more fields', `01-${TRACE}-${SPAN}-01-more`, 0, true],
])('a parent that is %s decides', (_what, traceparent, rate, isTraced) => {
  const span = begin(rate, { traceparent, tracestate: 'a=b' });
  expect(span !== undefined).toBe(isTraced);
  if (span === undefined) return;
  expect(Buffer.from(span.context.traceId).toString('hex')).toBe(TRACE);
  expect(Buffer.from(span.parentId ?? []).toString('hex')).toBe(SPAN);
  expect(span.context.state).toBe('a=b');
});

test.each([
  'nonsense',
  `00-${TRACE}-${SPAN}-01-more`,
  `00-${TRACE}-${SPAN}-04`,
  `ff-${TRACE}-${SPAN}-01`,
  `00-${'0'.repeat(32)}-${SPAN}-01`,
  `00-${TRACE}-${'0'.repeat(16)}-01`,
  `00-${TRACE.toUpperCase()}-${SPAN}-01`,
])('%s is not a valid parent', (traceparent) => {
  expect(begin(0, { traceparent })).toBeUndefined();
  expect(begin(1_000_000, { traceparent })?.parentId).toBeUndefined();
});

test('a tracestate is passed on only up to 512 characters', () => {
  const traceparent = `00-${TRACE}-${SPAN}-01`;
  const stateOf = (length: number) =>
    begin(0, { traceparent, tracestate: 'a='.padEnd(length, 'x') })?.context.state.length;
  expect([stateOf(512), stateOf(513)]).toEqual([512, 0]);
});

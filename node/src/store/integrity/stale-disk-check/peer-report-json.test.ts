import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { jsonFromPeerReport, peerReportFromJson } from './peer-report-json.ts';

const id = fc.bigInt({ min: 1n, max: 2n ** 64n - 1n });
const counter = fc.nat();
const entryId = fc.record({ term: counter, index: counter });
const member = fc.record({
  id,
  peerUrls: fc.array(fc.webUrl()),
  isLearner: fc.boolean(),
  name: fc.string(),
  clientUrls: fc.array(fc.webUrl()),
});
const told = fc.record({
  report: fc.record({
    from: id,
    term: counter,
    last: entryId,
    voters: fc.array(id),
    appliedIndex: counter,
    mayBeCommitted: entryId,
    commitIndex: counter,
    isElectable: fc.boolean(),
    acknowledged: fc.option(fc.record({ index: counter, term: fc.constantFrom(undefined, 1, 9) }), {
      nil: undefined,
    }),
  }),
  members: fc.array(member),
});

test('a peer report round-trips through JSON', async () => {
  await fc.assert(
    fc.property(told, (one) => {
      expect(peerReportFromJson(jsonFromPeerReport(one))).toEqual(one);
    }),
  );
});

test.each([
  ['null', 'expected an object'],
  ['{', 'JSON'],
  ['{"voters":[]}', 'invalid member ID'],
  ['{"from":"1","voters":["zz"]}', 'invalid term or index'],
  ['{"from":"1","term":1.5,"voters":[]}', 'invalid term or index: 1.5'],
  ['{"from":"1","term":1,"voters":[]}', 'expected an object'],
  ['{"from":{"toString":1},"voters":[]}', 'invalid member ID'],
  ['{"from":"1","term":{"toString":1},"voters":[]}', 'invalid term or index'],
])('%s is rejected', (text, message) => {
  expect(() => peerReportFromJson(text)).toThrow(message);
});

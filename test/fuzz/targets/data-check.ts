// A hash request from a peer is either rejected, or is valid and survives a round trip.
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { hashRequestIn } from '../../../node/src/store/integrity/data-check/parts.ts';
import type { Target } from '../engine/target.ts';
import { expectSame, expectThat } from './input.ts';

const bytesOf = (value: object): Uint8Array => utf8FromText(JSON.stringify(value));

function run(input: Uint8Array): void {
  const request = hashRequestIn(input);
  if (request === undefined) return;
  const { part } = request;
  if (part.name === 'keys')
    expectThat(part.from >= 0 && part.to !== undefined && part.to > part.from, 'an empty range');
  expectSame('request', bytesOf(hashRequestIn(bytesOf(request)) ?? {}), bytesOf(request));
}

export const target: Target = {
  name: 'data-check',
  run,
  seeds: () =>
    [{ name: 'keys', from: 0, to: 7 }, { name: 'passwords' }].map((part) =>
      bytesOf({ part, index: 9, compactRevision: -1, hash: 5, isUrgent: false }),
    ),
  maxBytes: 300,
  dictionary: ['null', '1e99', '-1', '[]', '"__proto__"', '"leases"'],
};

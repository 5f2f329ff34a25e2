import { expect, test } from 'vitest';
import { diagnose } from './diagnose.ts';
import { brokenLinksIn } from './links.ts';
import { endpointOf, seen } from './testing.ts';

test('a broken link is named once, with its direction', () => {
  const brokenLinks = brokenLinksIn('binnacle_peer_link_broken{from="m3",to="m1"} 1\n');
  const findings = diagnose(
    seen({ endpoints: [1, 2, 3].map((i) => endpointOf(i, { brokenLinks })) }),
  );
  expect(findings.map(({ what }) => what.split(':')[0])).toEqual([
    'the link from m3 to m1 is broken',
  ]);
});

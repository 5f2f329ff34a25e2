import { expect, test } from 'vitest';
import { stateReportIn } from '../../foundation/wire/member-states.ts';
import { diagnose } from './diagnose.ts';
import { endpointOf, memberOf, seen } from './testing.ts';

test('a rejected peer certificate is named once, as the reason why a new member has not started', () => {
  const error = 'x509: certificate is valid for a, not 10.0.0.4';
  const certificateErrors = [{ url: 'https://10.0.0.4:2380', error }];
  const report = stateReportIn(JSON.stringify({ states: [], stoppedPeers: [], certificateErrors }));
  const learner = { ...memberOf(4), name: '', clientUrls: [], isLearner: true };
  const findings = diagnose(
    seen({
      endpoints: [1, 2, 3].map((i) => endpointOf(i, { report })),
      members: [...[1, 2, 3].map(memberOf), learner],
    }),
  );
  expect(findings.map(({ what }) => what)).toEqual([
    `a peer certificate is rejected, so m1, m2, m3 cannot open a connection to https://10.0.0.4:2380: ${error}`,
  ]);
});

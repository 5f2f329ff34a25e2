// Settings for rolling updates. They are annotations of the StatefulSet, so they change together
// with the pod template, and restart no member.
import { MAX_MEMBERS } from '../kubernetes/addresses.ts';
import { DEFAULT_PROOF_SECONDS, DEFAULT_START_TIMEOUT_SECONDS } from '../kubernetes/index.ts';
import { section, wholeNumber } from './fields.ts';

const DAY_SECONDS = 86_400;

export const rollout = section({
  proofSeconds: wholeNumber('a number of seconds', 0, DAY_SECONDS)
    .default(DEFAULT_PROOF_SECONDS)
    .describe(
      'How long the first updated member must run without a restart before a second one is stopped.',
    ),
  startTimeoutSeconds: wholeNumber('a number of seconds', 10, DAY_SECONDS)
    .default(DEFAULT_START_TIMEOUT_SECONDS)
    .describe(
      'How long an updated member can stay unscheduled or unready before it returns to the previous template. Extended automatically while an autoscaler adds a node or a large database opens.',
    ),
  partition: wholeNumber('the lowest ordinal to update', 0, MAX_MEMBERS)
    .default(0)
    .describe('Update only the members with this ordinal or a higher one, as a canary.'),
});

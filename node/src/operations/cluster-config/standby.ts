// standby: following another cluster's archive, and moving the primary role between two clusters.
import { encryption } from './backup.ts';
import { choice, optionalText, section } from './fields.ts';
import { clusterName, sourceDestination, timelineId } from './source.ts';

/** The members check the rest, and report what is wrong with it. */
const reference = (what: string) => optionalText(what, /^[\w./@-]+$/);

const from = section({
  destination: sourceDestination({
    section: 'standby',
    argsName: 'Standby',
    none: 'not a standby',
    withoutSecret: "the credentials that the platform provides to the members' pods",
  }).describe("Where the source's archive is stored. The members need only read access."),
  cluster: clusterName.describe(
    'Cluster to follow, as NAMESPACE/NAME (NAME for a local cluster). Defaults to the only cluster stored at the destination.',
  ),
  timeline: timelineId.describe("Timeline to follow. Empty follows the source's current one."),
  encryption: encryption
    .prefault({})
    .describe('Encryption keys of the source, if they differ from backup.encryption.'),
});

export const standby = section({
  from: from
    .prefault({})
    .meta({ argsName: 'StandbyFrom' })
    .describe(
      'Follow the archive of another cluster, and serve no client until promoted. A change restarts the members.',
    ),
  promote: choice('Promotion', ['none', 'planned', 'forced', 'detached'])
    .default('none')
    .describe(
      'Promote this standby. planned waits until the source has stepped down for it, and loses nothing. forced does not wait, and loses the writes that were not archived. detached starts a drill on its copy, and leaves the primary alone.',
    ),
  stepDownFor: reference("the token that the standby's status shows after `stepDownFor:`").describe(
    "Stop serving clients permanently, so that a standby can be promoted: the token from that standby's status. It works once, and removing it does not undo the step-down.",
  ),
  discardSuccessor: reference('the value that the refused promotion has named').describe(
    'Let promote: forced discard the writes of a cluster that has taken over, or undo a step-down. The refusal shows the value.',
  ),
});

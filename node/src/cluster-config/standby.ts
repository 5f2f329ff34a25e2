// standby: following another cluster's archive, and moving the primary role between two clusters.
import { encryption } from './backup.ts';
import { choice, section } from './fields.ts';
import { clusterName, sourceDestination, timelineId } from './source.ts';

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
  promote: choice('Promotion', ['none', 'planned', 'forced'])
    .default('none')
    .describe(
      'Promote this standby. planned waits until the source has stepped down for it, and loses nothing. forced does not wait, and loses the writes that were not archived; it also undoes stepDownFor.',
    ),
  stepDownFor: clusterName.describe(
    'Stop serving clients permanently, so that this standby can be promoted: NAMESPACE/NAME, or NAME if both clusters are local. Removing the setting does not undo it.',
  ),
});

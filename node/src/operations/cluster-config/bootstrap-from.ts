// bootstrap.from: the backup or archive that a cluster without data is created from.
import { encryption } from './backup.ts';
import { section, text, wholeNumber, optionalText } from './fields.ts';
import { clusterName, sourceDestination, timelineId } from './source.ts';

const DATE = String.raw`\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])`;
const CLOCK = String.raw`([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?`;
const ZONE = String.raw`(Z| ?[+-]([01]\d|2[0-3])(:?[0-5]\d)?)`;
const AGE = String.raw`(\d{1,4}[dhms])+`;
const TIME = new RegExp(`^(${DATE}[T ]${CLOCK}${ZONE}|${AGE})$`);

const from = section({
  destination: sourceDestination({
    section: 'bootstrap',
    argsName: 'Bootstrap',
    none: 'start empty',
    withoutSecret: "the backup pod's credentials",
  }).describe('Where the backups or the archive are stored.'),
  cluster: clusterName.describe(
    'Cluster to clone, as NAMESPACE/NAME (NAME for a local cluster). Defaults to this cluster or, at another destination, the only cluster stored there.',
  ),
  name: text('the name of a backup')
    .default('')
    .describe(
      'Name of the backup to restore. If name, time and revision are all unset, the latest recoverable point is restored.',
    ),
  time: optionalText(
    'a time with a zone, such as 2026-11-21T07:00:00Z, or a duration such as 1d',
    TIME,
  ).describe(
    'Restore the state at this time (RFC 3339, with a zone), or this long before the restore, such as 1d.',
  ),
  revision: wholeNumber('a revision', 0, 10 ** 15)
    .default(0)
    .describe('Restore the state at this revision. 0 means unset.'),
  timeline: timelineId.describe('Timeline to use when several contain the time or revision.'),
  encryption: encryption
    .prefault({})
    .describe('Encryption keys of the source, if they differ from backup.encryption.'),
});

export const bootstrap = section({
  from: from
    .prefault({})
    .meta({ argsName: 'BootstrapFrom' })
    .describe(
      'Restore a backup whenever no member has data, instead of starting empty. Has no effect on a cluster that has data.',
    ),
});

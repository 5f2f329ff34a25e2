// What the members of a standby need to read their source's archive. Mirrors _standby.tpl.
import { destinationOf } from '../../node/src/operations/cluster-config/destination.ts';
import { keyFileOf } from '../../node/src/operations/cluster-config/kit-file.ts';
import {
  hasStandby,
  standbySourceOf,
} from '../../node/src/operations/cluster-config/standby-source.ts';
import {
  STANDBY_FROM,
  type KitStandbySource,
} from '../../node/src/operations/kubernetes/standby.ts';
import { claimAt, secretAt, type Mounted } from './backup-pod.ts';
import { credentialsOf, identityLabels, type Credentials } from './cloud-credentials.ts';
import { canonicalJson } from './kit-json.ts';
import { env } from './pods.ts';
import type { ClusterSetup } from './types.ts';

const VOLUME_PATH = '/standby';
const KEY_DIR = '/etc/binnacle/standby-key';

/** Additions to the members' pod template. */
interface SourceAccess extends Omit<Credentials, 'files'> {
  readonly mounted: readonly Mounted[];
  readonly labels: Readonly<Record<string, string>>;
}

export function sourceAccess(setup: ClusterSetup): SourceAccess {
  if (!hasStandby(setup.config)) return { variables: [], envFrom: [], mounted: [], labels: {} };
  const { destination, encryption } = standbySourceOf(setup.config);
  const { variables, envFrom, files } = credentialsOf(destination, 'standby');
  return {
    variables: [env(STANDBY_FROM, canonicalJson(sourceOf(setup))), ...variables],
    envFrom,
    mounted: [
      ...claimAt('standby', destination.volume.existingClaim, VOLUME_PATH, true),
      ...secretAt('standby-key', encryption.secret, KEY_DIR),
      ...(files ? secretAt(files.volume, files.secret, files.path) : []),
    ],
    labels: identityLabels({ enabled: true, destination }),
  };
}

function sourceOf({ config, namespace }: ClusterSetup): KitStandbySource {
  const { cluster, timeline, destination: named } = config.standby.from;
  const { destination, encryption } = standbySourceOf(config);
  const source = cluster || `${namespace}/${config.name}`;
  return {
    destination: destinationOf(destination, source, VOLUME_PATH),
    cluster: named.kind === 'backup' ? source : cluster,
    timeline,
    encryptionKeyFile: keyFileOf(encryption, KEY_DIR),
  };
}

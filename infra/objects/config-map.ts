// The ConfigMap with the configuration of the jobs.
import { TEMPLATE_CHECKSUM } from '../../node/src/operations/kubernetes/rollout-fields.ts';
import { AUDIT_POLICY, canonicalJson, kitJsonOf } from './kit-json.ts';
import { metadataOf, namesOf } from './names.ts';
import { templateChecksum } from './stateful-set.ts';
import type { Manifest } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

export function kitConfigMap(setup: ClusterSetup): Manifest<'ConfigMap'> {
  const annotations = { [TEMPLATE_CHECKSUM]: templateChecksum(setup) };
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: metadataOf(setup, namesOf(setup).config, 'member', annotations),
    data: {
      ...(setup.config.audit.path === ''
        ? {}
        : { [AUDIT_POLICY]: canonicalJson(setup.config.audit.policy) }),
      'kit.json': canonicalJson(kitJsonOf(setup)),
    },
  };
}

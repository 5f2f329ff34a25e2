// The flags that etcd does not have. They apply alongside --config-file, so that the file can stay
// as etcd needs it.
import { FLAG_SPECS } from './flag-specs.ts';

const OWN_GROUPS = ['Audit log', 'Kubernetes'];

export const OWN_FLAGS: ReadonlySet<string> = new Set([
  ...FLAG_SPECS.filter(({ group }) => OWN_GROUPS.includes(group)).map(({ name }) => name),
  'check-config',
  'client-state-dir',
  'data-check',
  'data-check-interval',
  'enforce-limits',
  'forbid-bootstrap',
  'installation',
  'keep-cluster-version',
  'metrics-public-prefixes',
  'preferred-leader',
  'replaced-by',
  'tls-dir',
  'usage-depth',
  'vouch-timeout',
]);

// The admission policies of the shared cluster.

/** A namespace with this label requires it of every object. */
export const TEAM = { team: 'shop' };
export const LABEL_REQUIRED = 'the label team is required';

export const writesOf = (
  resources: readonly string[],
  operations = ['CREATE', 'UPDATE'],
): object[] => [
  { apiGroups: ['*'], apiVersions: ['*'], operations, resources, scope: 'Namespaced' },
];

/** @param rules CEL expressions by their error message */
export function admissionPolicy(
  name: string,
  matchConstraints: object,
  rules: Record<string, string>,
): object[] {
  const common = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name } };
  const validations = Object.entries(rules).map(([message, expression]) => ({
    message,
    expression,
  }));
  return [
    { ...common, kind: 'ValidatingAdmissionPolicy', spec: { matchConstraints, validations } },
    {
      ...common,
      kind: 'ValidatingAdmissionPolicyBinding',
      spec: { policyName: name, validationActions: ['Deny'] },
    },
  ];
}

const requiredLabel = admissionPolicy(
  'team-label',
  {
    namespaceSelector: { matchLabels: TEAM },
    // Helm's own Secrets and cert-manager's temporary ones are not part of the chart.
    objectSelector: {
      matchExpressions: [
        { key: 'owner', operator: 'NotIn', values: ['helm'] },
        { key: 'cert-manager.io/next-private-key', operator: 'DoesNotExist' },
      ],
    },
    resourceRules: writesOf(['*']),
    excludeResourceRules: writesOf(['events']),
  },
  {
    // Pulumi's provider sends an empty patch before each update, also the one that adds the label.
    [LABEL_REQUIRED]: `object.metadata.?labels.?team.hasValue() || object == oldObject ||
      has(object.metadata.deletionTimestamp)`,
  },
);

/**
 * Since 4.32, Pulumi's Kubernetes provider fails to create an object that exists. An older one
 * applies over it, under a new field manager. This makes every version as strict.
 */
const strictProvider = admissionPolicy(
  'create-only-new-objects',
  {
    objectSelector: { matchLabels: { 'app.kubernetes.io/managed-by': 'Pulumi' } },
    resourceRules: writesOf(['*'], ['UPDATE']),
    // The stack adopts the backup volume on purpose.
    excludeResourceRules: writesOf(['persistentvolumeclaims']),
  },
  {
    'the object already exists': `request.dryRun || !has(request.options.fieldManager) ||
      !request.options.fieldManager.startsWith('pulumi-kubernetes-') ||
      oldObject.metadata.managedFields.exists(each, each.manager == request.options.fieldManager)`,
  },
);

export const CLUSTER_POLICIES = [...requiredLabel, ...strictProvider];

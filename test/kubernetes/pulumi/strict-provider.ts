// Since 4.32, Pulumi's Kubernetes provider fails to create an object that exists. An older one applies
// over it, under a new field manager. This policy rejects that, so that every version is as strict.
import { kubectl } from './cli.ts';

const apiVersion = 'admissionregistration.k8s.io/v1';
const metadata = { name: 'create-only-new-objects' };

const ALLOWED = `request.dryRun || !has(request.options.fieldManager) ||
  !request.options.fieldManager.startsWith('pulumi-kubernetes-') ||
  oldObject.metadata.managedFields.exists(each, each.manager == request.options.fieldManager)`;

export async function rejectAdoption(): Promise<void> {
  const updatesOf = (resources: string[]) => [
    { apiGroups: ['*'], apiVersions: ['*'], operations: ['UPDATE'], resources },
  ];
  const matchConstraints = {
    objectSelector: { matchLabels: { 'app.kubernetes.io/managed-by': 'Pulumi' } },
    resourceRules: updatesOf(['*']),
    // The stack adopts the backup volume on purpose.
    excludeResourceRules: updatesOf(['persistentvolumeclaims']),
  };
  const validations = [{ expression: ALLOWED, message: 'the object already exists' }];
  await kubectl.apply(
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicy',
      metadata,
      spec: { matchConstraints, validations },
    },
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicyBinding',
      metadata,
      spec: { policyName: metadata.name, validationActions: ['Deny'] },
    },
  );
}

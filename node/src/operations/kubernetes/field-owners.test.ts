import { expect, test } from 'vitest';
import { withoutUserOwnership } from './field-owners.ts';

test('an annotation of the user gets no owner, from which Pulumi would take it', () => {
  const installer = { manager: 'pulumi-kubernetes-1a2b', operation: 'Apply' };
  const managedFields = [installer, { manager: 'kubectl-annotate', operation: 'Update' }];
  expect(withoutUserOwnership({ metadata: { managedFields } })).toEqual([installer]);
});

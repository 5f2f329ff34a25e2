// The Kubernetes provider fails to create an object that exists. Retained resources still exist
// when a destroyed stack is deployed again, so they need a provider that adopts them.
import type * as pulumi from '@pulumi/pulumi';

/**
 * A transformation, for a cluster or a whole stack, that assigns `provider` to resources with
 * `retainOnDelete`, such as the backup volume. Create that provider with `upsertExistingObjects:
 * true` and the same kubeconfig and context. Other resources keep their provider, which rejects
 * objects that it did not create.
 */
export function adoptRetained(provider: pulumi.ProviderResource): pulumi.ResourceTransformation {
  return ({ type, props, opts }) =>
    type.startsWith('kubernetes:') && opts.retainOnDelete === true
      ? { props, opts: { ...opts, provider } }
      : undefined;
}

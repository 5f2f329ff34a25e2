// SDKs and CLIs before 3.182 have no resource hooks. This is the fallback for them, and the only
// code that uses the SDK's internals. CI's pulumi phase runs engine.pulumi.test.ts with the oldest
// and the newest SDK of the peer range.
import * as pulumi from '@pulumi/pulumi';
import * as state from '@pulumi/pulumi/runtime/state.js';

/** @throws `error` under the CLI, where that is enough */
export async function stopWithoutHooks(error: Error): Promise<never> {
  const isInline = (state as { getLocalStore?: () => unknown }).getLocalStore?.() !== undefined;
  if (!isInline) throw error;
  await pulumi.log.error(error.message);
  // The engine stops at a resource of an unknown type.
  new (class extends pulumi.CustomResource {})('pulumi:pulumi:Rejected', 'checks');
  return new Promise<never>(() => undefined);
}

/** With an older CLI, a newer SDK would fail each resource that has a hook. */
export const supportsHooks = (): boolean =>
  'ResourceHook' in pulumi &&
  pulumi.runtime.getEngine() !== undefined &&
  // The SDK's types omit its internals.
  (state as unknown as { getStore(): { supportsResourceHooks: boolean } }).getStore()
    .supportsResourceHooks;

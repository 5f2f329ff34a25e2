// What the components need and Pulumi's SDK has no direct API for. CI's pulumi phase runs
// engine.test.ts with the oldest and the newest SDK of the peer range.
import { setImmediate as nextIteration } from 'node:timers/promises';
import * as pulumi from '@pulumi/pulumi';
import * as state from '@pulumi/pulumi/runtime/state.js';

/**
 * Reads an output without depending on its resources, whose replacement would otherwise cascade.
 * @returns undefined if the value is unknown, as in a preview of a new resource
 */
export async function knownValue<T>(output: pulumi.OutputInstance<T>): Promise<T | undefined> {
  let known: T | undefined;
  // isSecret settles once the callback has run or has been skipped.
  await pulumi.isSecret(output.apply((value) => void (known = value)));
  return known;
}

/** An error that Pulumi prints without a stack trace, and without the name of every dependent output. */
export function rejection(message: string): Error {
  const readOnly = { get: () => message, set: () => undefined };
  return Object.defineProperty(new pulumi.RunError(), 'message', readOnly);
}

/**
 * Fails the deployment if `checked` rejects. Under the CLI, the rejection is enough. With an
 * inline program of the Automation API, Pulumi would wait forever for the resources that were not
 * registered, or delete them, unless a step fails in the engine.
 */
export function failDeploymentWith(name: string, checked: Promise<unknown>): void {
  const isInline = (state as { getLocalStore?: () => unknown }).getLocalStore?.() !== undefined;
  if (!isInline || pulumi.runtime.getEngine() === undefined) return;
  // Not released after a failure, because the engine starts deleting when the program completes.
  const release = pulumi.runtime.rpcKeepAlive();
  void checked.then(release, () => failStep(name));
}

async function failStep(name: string): Promise<void> {
  // The SDK logs the reason in this iteration. Logs are sent in order, and dropped once the engine stops.
  await nextIteration();
  await pulumi.log.debug(`stopping the deployment of ${name}`);
  await failHook(name).catch(() => undefined);
  // Without hooks (before Pulumi 3.182) or with --continue-on-error, only an unknown type stops the engine.
  new (class extends pulumi.CustomResource {})('pulumi:pulumi:Rejected', name);
}

async function failHook(name: string): Promise<void> {
  const fail = () => Promise.reject(rejection('the change was rejected'));
  const hook = new pulumi.ResourceHook(`${name}-checks`, fail, { onDryRun: true });
  await (hook as { __registered?: Promise<void> }).__registered; // rejects if the engine has no hooks
  const hooks = { beforeCreate: [hook] };
  await knownValue(new pulumi.ComponentResource('binnacle:index:Checks', name, {}, { hooks }).urn);
}

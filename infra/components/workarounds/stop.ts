// Throwing does not stop an inline program of the Automation API once it has registered resources:
// Pulumi hangs, or deletes the resources that are still waiting. This stops a deployment safely.
import * as pulumi from '@pulumi/pulumi';
import * as state from '@pulumi/pulumi/runtime/state.js';
import { currentUpdate } from './host.ts';
import { knownValue } from './known-value.ts';

const stops = new WeakMap<object, Promise<never>>();

/** Reports the first reason. The result never resolves, so nothing that waits for it is changed. */
export function stopDeployment(reason: string): Promise<never> {
  const update = currentUpdate();
  if (update === undefined || pulumi.runtime.getEngine() === undefined) throw rejection(reason);
  if (!stops.has(update)) stops.set(update, failHook(reason));
  return stops.get(update)!;
}

async function failHook(reason: string): Promise<never> {
  await pulumi.log.error(reason);
  const error = rejection('the change was rejected');
  const hook = new pulumi.ResourceHook('binnacle-checks', () => Promise.reject(error), {
    onDryRun: true,
  });
  const options = { hooks: { beforeCreate: [hook] } };
  await knownValue(
    new pulumi.ComponentResource('binnacle:index:Checks', 'checks', {}, options).urn,
  );
  // With --continue-on-error, a failed hook does not stop the engine.
  return stopEngine(error);
}

/** @throws `error` under the CLI, where that is enough */
async function stopEngine(error: Error): Promise<never> {
  // The SDK's types omit its internals.
  const isInline = (state as { getLocalStore?: () => unknown }).getLocalStore?.() !== undefined;
  if (!isInline) throw error;
  await pulumi.log.error(error.message);
  // The engine stops at a resource of an unknown type.
  new (class extends pulumi.CustomResource {})('pulumi:pulumi:Rejected', 'checks');
  return new Promise<never>(() => undefined);
}

/**
 * An error that Pulumi prints without a stack trace, and without the name of every dependent
 * output.
 */
export function rejection(message: string): Error {
  const readOnly = { get: () => message, set: () => undefined };
  // The SDK formats the source-mapped stack frames even then, which is slow.
  const error = Object.assign(new pulumi.RunError(), { stack: message });
  return Object.defineProperty(error, 'message', readOnly);
}

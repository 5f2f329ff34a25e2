// Pulumi's SDK does not tell a component what runs it: a Node.js project, an inline program, or a
// plugin for another language. This infers it from the runtime's state.
import * as pulumi from '@pulumi/pulumi';

/** The stack's root resource is in the process of the program. */
export const isPlugin = (): boolean =>
  pulumi.runtime.getEngine() !== undefined && pulumi.runtime.getStackResource() === undefined;

/** Only inline programs lack the variable. */
export const isNodeProject = (): boolean =>
  process.env['PULUMI_CONFIG'] !== undefined && !isPlugin();

/**
 * Identifies the update. One process can run several inline programs, each with its monitor. A
 * plugin serves one update, with a new monitor for each component.
 */
export const currentUpdate = (): object | undefined =>
  isPlugin() ? process : pulumi.runtime.getMonitor();

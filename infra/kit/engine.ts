// The interface of a deployment engine, which previews and applies changes to a cluster's objects.
import type { KubernetesObject } from '../objects/index.ts';
import type { Arguments } from './arguments.ts';
import type { Kubectl } from '../../node/src/kubectl/kubectl.ts';
import type { Settings, SettingsFile } from './settings.ts';

export interface Deployment {
  readonly settings: Settings;
  readonly settingsPath: string;
  readonly stack: string;
  readonly kubectl: Kubectl;
  readonly wanted: readonly KubernetesObject[];
  /** Prints a line. */
  readonly print: (line: string) => void;
}

export interface Engine {
  /** What to install or set up before the engine can run, or undefined if it can. */
  missing(): string | undefined;
  /**
   * Runs once, before anything is changed.
   * @throws Problem
   */
  prepare(file: SettingsFile, args: Arguments): Promise<void>;
  /**
   * Prints what `up` would change.
   * @param isNew whether the cluster does not exist yet
   * @returns false if there are certainly no changes
   */
  preview(deployment: Deployment, isNew: boolean): Promise<boolean>;
  up(deployment: Deployment): Promise<void>;
  /** Prints what `down` would delete. */
  previewDown(deployment: Deployment): Promise<void>;
  down(deployment: Deployment): Promise<void>;
}

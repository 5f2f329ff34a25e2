import type { Setup } from '../history.ts';
import type { Site } from '../site.ts';
import type { World } from '../world.ts';

/** The steps that others need, in the order in which a history begins with them. */
export const PREPARATIONS = [
  'declare a client',
  'add a user',
  'set up a standby',
  'move',
  'move, and leave the former primary',
  'back up',
  'copy the disks',
  'restore a revision',
] as const;

interface StepKind<S extends Site> {
  /** Without these steps and settings, it never applies. */
  readonly needs?: readonly (typeof PREPARATIONS)[number][];
  readonly setup?: Partial<Setup>;
  /** It is drawn more often. */
  readonly isRisky?: true;
  applies(site: S, world: World<S>): boolean;
  run(site: S, world: World<S>, choice: number): Promise<void>;
}

export type Steps<S extends Site = Site> = Readonly<Record<string, StepKind<S>>>;

export const isPrimary = (site: Site): boolean => site.role === 'primary';
export const isInUse = (site: Site): boolean => site.role !== 'unused';
export const isArchived = (site: Site): boolean =>
  isPrimary(site) && site.settings.backup.continuous;

export const pick = <T>(items: readonly T[], choice: number): T => items[choice % items.length]!;

export const hasThree = (site: Site): boolean => isPrimary(site) && site.settings.members === 3;

import type { Site } from '../site.ts';
import type { World } from '../world.ts';

interface StepKind<S extends Site> {
  /** The steps without which it never applies. */
  readonly needs?: readonly string[];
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

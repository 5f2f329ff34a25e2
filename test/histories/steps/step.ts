import type { Site } from '../site.ts';
import type { World } from '../world.ts';

interface StepKind {
  /** The steps without which it never applies. */
  readonly needs?: readonly string[];
  /** It is drawn more often. */
  readonly isRisky?: true;
  applies(site: Site, world: World): boolean;
  run(site: Site, world: World, choice: number): Promise<void>;
}

export type Steps = Readonly<Record<string, StepKind>>;

export const isPrimary = (site: Site): boolean => site.role === 'primary';
export const isInUse = (site: Site): boolean => site.role !== 'unused';
export const isArchived = (site: Site): boolean =>
  isPrimary(site) && site.settings.backup.continuous;

export const pick = <T>(items: readonly T[], choice: number): T => items[choice % items.length]!;

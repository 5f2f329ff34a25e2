// Everything that an operator does, and that happens to a site.
import { ACCIDENTS } from './accidents.ts';
import { DATA } from './data.ts';
import { ROLES } from './roles.ts';
import { SETTINGS } from './settings.ts';
import type { Steps } from './step.ts';

export const STEPS: Steps = { ...DATA, ...SETTINGS, ...ROLES, ...ACCIDENTS };

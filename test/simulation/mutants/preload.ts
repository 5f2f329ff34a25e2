// For `node --import`: installs the mutant that the variable MUTANT names.
import { mutantNamed } from './catalog.ts';
import { install } from './hook.ts';

install(mutantNamed(process.env['MUTANT'] ?? ''));

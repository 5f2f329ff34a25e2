import { expect, it } from 'vitest';
import { commandLineFor } from './called-as.ts';

const clone = { npm_package_name: 'binnacle', BINNACLE_CALLED_AS: 'node/bin/binnacle' };
const installed = {
  npm_package_name: 'shop',
  BINNACLE_CALLED_AS: '/srv/Läden 2/node_modules/.bin/binnacle',
};

it.each([
  ['up', { ...clone, npm_lifecycle_event: 'start' }, 'npm start'],
  ['up --stop', { ...clone, npm_lifecycle_event: 'status' }, 'npm stop'],
  ['ctl get a', { ...clone, npm_lifecycle_event: 'start' }, 'npx binnacle ctl get a'],
  ['up', { ...clone, npm_lifecycle_event: 'npx' }, 'npx binnacle up'],
  ['up', { BINNACLE_CALLED_AS: '/srv/binnacle/node/bin/binnacle' }, 'npx binnacle up'],
  ['up --status', { ...installed, npm_lifecycle_event: 'npx' }, 'npx binnacle up --status'],
  // The user's project has a script with the same name as one of ours.
  ['up', { ...installed, npm_lifecycle_event: 'start' }, 'npx binnacle up'],
  ['up', { BINNACLE_CALLED_AS: '/usr/local/bin/binnacle' }, 'binnacle up'],
  ['doctor', {}, 'binnacle doctor'],
  ['', {}, 'binnacle'],
  [
    'up',
    { ...clone, npm_config_user_agent: 'yarn/4.19.0 npm/? node/v20.20.2' },
    'yarn binnacle up',
  ],
  ['doctor', { BINNACLE_CALLED_AS: '/usr/bin/kubectl-binnacle' }, 'kubectl binnacle doctor'],
])('%j is typed as the program was called: %j', (args, environment, line) => {
  expect(commandLineFor(args, environment)).toBe(line);
});

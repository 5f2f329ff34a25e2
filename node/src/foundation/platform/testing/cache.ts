// Where tests find the programs that test/conformance/build-oracles.sh builds.
import { homedir } from 'node:os';
import { join } from 'node:path';

export const cacheDirectory =
  process.env['BINNACLE_CACHE'] ||
  join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'binnacle');

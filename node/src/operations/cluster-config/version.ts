import { BINNACLE_VERSION } from '../../store/server-flags/version.ts';

/** The kit's version, which is also the default image tag. */
export const VERSION = BINNACLE_VERSION;

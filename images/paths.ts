// Where the image is made.
import { fileURLToPath } from 'node:url';

const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

export const PROJECT = at('..');
/** Finished images, and what need not be fetched twice. */
export const OUTPUT = at('../.binnacle/image');
export const SOURCES = at('./binnacle');
export const ENTRY = at('./binnacle/entry.ts');
export const PASSWORD_THREAD = at('../node/src/platform/password-thread.ts');
export const COMMAND_LINE = at('../node/src/cli/main.ts');
/** Sources of the page that `binnacle console` shows. */
export const CONSOLE_PAGE = at('../node/src/console/page');
/** `binnacle up`, as the command line finds it in the sources. */
export const UP_IN_SOURCES = at('../node/src/cli/up.ts');
/** Take its place in the npm package, and in the image, where no cluster of processes runs. */
export const UP_IN_PACKAGE = at('./npm/up.ts');
export const UP_IN_IMAGE = at('./binnacle/up.ts');

// Paths used by the image build.
import { fileURLToPath } from 'node:url';

const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

export const PROJECT = at('..');
/** Built images and cached downloads. */
export const OUTPUT = at('../.binnacle/image');
export const SOURCES = at('./binnacle');
export const ETCD_SOURCES = at('./etcd');
export const BITNAMI_SOURCES = at('./bitnami');
/** A copy, because the package can be built where no Node.js package is installed. */
export const NODE_LICENSE = at('./node/LICENSE');
export const BITNAMI_ENTRY = at('./bitnami/entry.ts');
export const ENTRY = at('./binnacle/entry.ts');
export const PASSWORD_THREAD = at('../node/src/foundation/platform/crypto/password-thread.ts');
export const COMMAND_LINE = at('../node/src/tools/cli/main.ts');
export const LOCAL_COMMANDS = at('../node/src/tools/cli/local-commands.ts');
export const LOCAL_COMMANDS_OF_IMAGE = at('./binnacle/local-commands.ts');
export const CTL_COMMAND = at('../node/src/tools/cli/ctl-command.ts');
export const CACHED_CTL = at('./cached-ctl.ts');
export const CTL_ENTRY = at('./ctl-entry.ts');
export const CONSOLE_PAGE = at('../node/src/tools/console/page-files.ts');
export const BUNDLED_PAGE = at('./bundled-page.ts');

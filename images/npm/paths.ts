// Input and output paths of the npm package. They must match package.json.
import { fileURLToPath } from 'node:url';

const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

export const PROJECT = at('../..');
/** Where node/bin/binnacle expects the server bundle. */
export const SERVER = at('../../dist/server');
export const LIBRARY = at('../../dist/lib');
/** Tells node/bin/node which Node.js version to download. */
export const NODE_PACKAGES = at('../../dist/node-packages.txt');
export const NOTICES = at('../../dist/THIRD-PARTY-NOTICES.txt');
/** What the BinnacleImage component builds the image from. */
export const IMAGE_CONTENTS = at('../../dist/lib/image.json.br');
/** The package `binnacle-client`. */
export const CLIENT_PACKAGE = at('../../dist/client');

/** The public entry points, such as `binnacle/client`, by name. */
export const ENTRIES: Readonly<Record<string, string>> = {
  client: at('../../node/src/foundation/client/index.ts'),
  pulumi: at('../../infra/components/index.ts'),
  testing: at('../../node/src/tools/testing/index.ts'),
};

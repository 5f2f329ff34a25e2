// Builds the npm package's contents into dist/: the server and the libraries. `npm ci` runs this.
import { rmSync, writeFileSync } from 'node:fs';
import { brotliCompressSync, constants } from 'node:zlib';
import { imageContents } from '../contents.ts';
import { noticesOf } from '../notices.ts';
import { normalizePackageModes } from '../package-modes.ts';
import { writeClientPackage } from './client-package.ts';
import { writeDeclarations } from './declarations.ts';
import { writeLibrary } from './library.ts';
import { writeNodePackages } from './node-packages.ts';
import { CLIENT_PACKAGE, IMAGE_CONTENTS, LIBRARY, NOTICES, PROJECT, SERVER } from './paths.ts';
import { writeServer } from './server-files.ts';

rmSync(LIBRARY, { recursive: true, force: true });
const [serverPackages, library] = await Promise.all([
  writeServer(SERVER),
  writeLibrary(),
  writeDeclarations(),
]);
writeFileSync(NOTICES, noticesOf([...serverPackages, ...library.packages]));
writeNodePackages();
writeClientPackage(library.clientPackages);
const params = { [constants.BROTLI_PARAM_QUALITY]: 5, [constants.BROTLI_PARAM_LGWIN]: 24 };
writeFileSync(
  IMAGE_CONTENTS,
  brotliCompressSync(JSON.stringify(await imageContents()), { params }),
);
normalizePackageModes(CLIENT_PACKAGE);
// This also changes files of the clone, such as README.md, which an installation must leave alone.
if (process.env['npm_lifecycle_event'] === 'prepack') normalizePackageModes(PROJECT);

// Builds `binnacle-client`, which contains only the client. Installed under the name `binnacle`, it
// supports the same imports.
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NOTICES_FILE, noticesOf } from '../notices.ts';
import { CLIENT_PACKAGE, LIBRARY, PROJECT } from './paths.ts';

/** `shared` holds any declarations that several entry points use. */
const LIBRARY_FILES = ['client.js', 'client.js.map', 'client.d.ts', 'shared'];

/** The library must be built first. */
export function writeClientPackage(bundledPackages: readonly string[]): void {
  rmSync(CLIENT_PACKAGE, { recursive: true, force: true });
  for (const name of LIBRARY_FILES.filter((each) => existsSync(join(LIBRARY, each))))
    cpSync(join(LIBRARY, name), join(CLIENT_PACKAGE, name), { recursive: true });
  for (const name of ['LICENSE', 'NOTICE']) cpSync(join(PROJECT, name), join(CLIENT_PACKAGE, name));
  writeFileSync(join(CLIENT_PACKAGE, NOTICES_FILE), noticesOf(bundledPackages));

  const { version, license, repository, engines, dependencies } = JSON.parse(
    readFileSync(join(PROJECT, 'package.json'), 'utf8'),
  ) as Record<string, unknown>;
  const entry = { types: './client.d.ts', default: './client.js' };
  const manifest = {
    name: 'binnacle-client',
    version,
    description: 'The Node client for Binnacle and etcd, without the server',
    license,
    repository,
    type: 'commonjs',
    main: entry.default,
    types: entry.types,
    exports: { '.': entry, './client': entry, './package.json': './package.json' },
    engines,
    dependencies,
  };
  writeFileSync(join(CLIENT_PACKAGE, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
}

// Builds the npm archives and their SBOMs.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { bundle } from '../bundle.ts';
import { nodeVersion } from '../node-binary.ts';
import { LIBRARIES_MARK, packageComponents, sbomTemplate } from '../sbom.ts';
import { tarEntries } from '../tar.ts';
import { normalized } from './archive.ts';
import { run } from './command.ts';
import type { Source } from '../source.ts';

interface Bill {
  metadata: { component: { type: string; name: string } };
  components: { type: string }[];
}

/**
 * Writes the full package and the client-only package.
 * @returns the names of their archives
 */
export async function packNpm(directory: string, source: Source): Promise<string[]> {
  // Packing the project builds both.
  const full = pack('.', directory, source);
  writeBill(full, billOf(full, source, (await bundle('package')).packages));
  const client = pack('./dist/client', directory, source);
  const bill = billOf(client, source, []);
  bill.metadata.component.name = 'binnacle-client';
  bill.components = bill.components.filter(({ type }) => type !== 'platform');
  writeBill(client, bill);
  return [basename(full), basename(client)];
}

/**
 * Writes NAME-VERSION.tgz.
 * @returns its path
 */
function pack(directory: string, dir: string, source: Source): string {
  const args = ['pack', directory, '--pack-destination', dir];
  const output = run('npm', args, { advice: 'it is included with Node.js' });
  const path = join(dir, basename(output.trim().split('\n').at(-1) ?? ''));
  const archive = normalized(readFileSync(path), source.epochSeconds);
  rmSync(path);
  writeFileSync(path, archive);
  return path;
}

/** @param serverPackages the packages in the server bundle, which has no source maps */
function billOf(archivePath: string, source: Source, serverPackages: readonly string[]): Bill {
  const packages = new Set([...serverPackages, ...packagesOf(readFileSync(archivePath))]);
  const template = sbomTemplate({
    version: source.version,
    nodeVersion: nodeVersion(),
    nodeHashes: [],
    packages: packageComponents([...packages].sort()),
  });
  const bill = JSON.parse(template.replace(LIBRARIES_MARK, '')) as Bill;
  bill.metadata.component.type = 'library';
  return bill;
}

function writeBill(archivePath: string, bill: Bill): void {
  writeFileSync(archivePath.replace(/\.tgz$/, '.cdx.json'), `${JSON.stringify(bill, null, 2)}\n`);
}

/**
 * Directories of the bundled packages, from the source maps. Package names never start with a dot.
 */
function packagesOf(archive: Buffer): string[] {
  const found: string[] = [];
  for (const { path, data } of tarEntries(gunzipSync(archive))) {
    if (!path.endsWith('.js.map')) continue;
    const { sources = [] } = JSON.parse(data.toString('utf8')) as { sources?: string[] };
    for (const source of sources) {
      const directory =
        /(?:^|\/)(node_modules\/(?:.*node_modules\/)?(?:@[^/]+\/)?[^/.@][^/]*)/.exec(source)?.[1];
      if (directory !== undefined) found.push(directory);
    }
  }
  return found;
}

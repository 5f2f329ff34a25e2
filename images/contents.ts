// Collects the image's contents from the sources. Run as a script, it prints them as JSON.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { bundle } from './bundle.ts';
import type { ImageContents } from './context.ts';
import { lockedNodes } from './node-binary.ts';
import { ETCD_SOURCES, PROJECT, SOURCES } from './paths.ts';
import { packageComponents } from './sbom.ts';

/** @param asEtcd makes the drop-in replacement for etcd's image the result of the Dockerfile */
export async function imageContents(asEtcd = false): Promise<ImageContents> {
  const bundled = await bundle();
  const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');
  const sources = asEtcd ? [SOURCES, ETCD_SOURCES] : [SOURCES];
  const files: Record<string, string> = {};
  for (const [name, contents] of bundled.files)
    files[`application/usr/lib/binnacle/${name}`] = Buffer.from(contents).toString();
  for (const name of ['LICENSE', 'NOTICE'])
    files[`application/usr/share/doc/binnacle/${name}`] = read(PROJECT, name);
  for (const from of sources)
    for (const script of readdirSync(from).filter((name) => name.endsWith('.sh')))
      files[script] = read(from, script);
  const dockerfile = sources.map((from) => read(from, 'Dockerfile')).join('\n');
  return { dockerfile, files, packages: packageComponents(bundled.packages), nodes: lockedNodes() };
}

// Older versions of Node.js, which images/npm/run.sh can fall back to, have no import.meta.main.
if (process.argv[1] === import.meta.filename)
  process.stdout.write(JSON.stringify(await imageContents()));

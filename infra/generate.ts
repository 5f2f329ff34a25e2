// `npm run generate`: writes the files that are derived from the source. Tests fail if one is out
// of date.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { generatedFiles } from './chart/generated.ts';
import { ARGS, argsText } from './components/args-text.ts';
import { VERSION } from '../node/src/operations/cluster-config/index.ts';
import { EVENTS_PAGE, eventsPage } from './reference/events-page.ts';
import { referencePages } from '../node/reference/command-pages.ts';

const chart = fileURLToPath(new URL('../helm/binnacle/', import.meta.url));
const readme = readFileSync(join(chart, 'README.md'), 'utf8');
for (const [path, text] of Object.entries(generatedFiles(readme)))
  writeFileSync(join(chart, path), text);
writeFileSync(ARGS, await argsText());
writeFileSync(EVENTS_PAGE, eventsPage());
for (const [path, text] of Object.entries(await referencePages()))
  writeFileSync(new URL(`../${path}`, import.meta.url), text);

// `pulumi package add` reads the version from this manifest.
const manifest = new URL('package.json', import.meta.url);
writeFileSync(
  manifest,
  readFileSync(manifest, 'utf8').replace(/"version": ".*"/, `"version": "${VERSION}"`),
);

// Writes the command, client and metrics reference pages (`npm run generate`). Tests fail if they are stale.
// The metrics page is left unchanged on platforms where the list would be incomplete.
import { writeFileSync } from 'node:fs';
import { referencePages } from './command-pages.ts';
import { CAN_LIST_METRICS, METRICS_PAGE, metricsPage } from './metrics-page.ts';
import { PAGE, referencePage } from './page.ts';

writeFileSync(PAGE, referencePage());
for (const [path, text] of Object.entries(await referencePages()))
  writeFileSync(new URL(`../../${path}`, import.meta.url), text);
if (CAN_LIST_METRICS) writeFileSync(METRICS_PAGE, await metricsPage());

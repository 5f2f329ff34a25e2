// Writes the client, routes and metrics reference pages (`npm run generate`). Tests fail if they
// are stale. The metrics page is left unchanged on platforms where the list would be incomplete.
import { writeFileSync } from 'node:fs';
import { CAN_LIST_METRICS, METRICS_PAGE, metricsPage } from './metrics-page.ts';
import { PAGE, referencePage } from './page.ts';
import { ROUTES_PAGE, routesPage } from './routes-page.ts';

writeFileSync(PAGE, await referencePage());
writeFileSync(ROUTES_PAGE, routesPage());
if (CAN_LIST_METRICS) writeFileSync(METRICS_PAGE, await metricsPage());

// docs/reference/metrics.md is generated from the metrics that a member registers.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CAN_LIST_METRICS, METRICS_PAGE, metricsPage } from '../../node/reference/metrics-page.ts';
import { isTest, sources, textOf } from './tree.ts';

const page = readFileSync(METRICS_PAGE, 'utf8');

test('the metrics reference is current: npm run generate', async ({ skip }) => {
  skip(!CAN_LIST_METRICS, 'some process metrics exist only on Linux');
  expect(page).toBe(await metricsPage());
});

test('it lists every metric that the server and the pod name in their sources', () => {
  const names = sources
    .filter((path) => /^node\/src\/\w+\/(server|pod)\//.test(path) && !isTest(path))
    .flatMap((path) => textOf(path).match(/(?<=')(binnacle|etcd|grpc_server)_\w+(?=')/g) ?? []);
  expect(names).toContain('binnacle_wanted_members');
  expect(names.filter((name) => !page.includes(`| \`${name}\` |`))).toEqual([]);
});

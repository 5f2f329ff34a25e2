// Scenarios that once exposed a bug and must now pass.
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { runScenario } from '../run.ts';
import { regressionFileName, regressionSchema } from '../shrink/regression.ts';

const DIRECTORY = new URL('./', import.meta.url);

const files = readdirSync(DIRECTORY).filter((name) => name.endsWith('.json'));
const regressions = files.map((file) => {
  const content: unknown = JSON.parse(readFileSync(new URL(file, DIRECTORY), 'utf8'));
  return { file, ...regressionSchema.parse(content) };
});

test('each file is named after its check and its seed', () => {
  expect(regressions.map(regressionFileName)).toEqual(files);
});

for (const { file, title, scenario } of regressions)
  test(`${title}: ${file}`, async () => {
    const { violations } = await runScenario(scenario, {});
    expect(violations).toEqual([]);
  });

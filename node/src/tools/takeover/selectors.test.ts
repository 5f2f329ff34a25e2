import { expect, test } from 'vitest';
import { NAME_LABEL, binnacleSelector, isFor } from './selectors.ts';

test("a reverted takeover also changes the selector of Binnacle's headless Service", () => {
  const own = binnacleSelector('db');
  const { [NAME_LABEL]: _, ...matchLabels } = own;
  expect(isFor({ matchLabels }, own)).toBe(true);
  expect(isFor({ matchLabels: { 'app.kubernetes.io/instance': 'db' } }, own)).toBe(false);
});

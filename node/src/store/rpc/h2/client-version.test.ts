import { expect, test } from 'vitest';
import { clientVersionFrom, clientVersionText } from './client-version.ts';

test.each([
  ['3.7', '3.7'],
  ['3.10', '3.10'],
  ['', 'unknown'],
  ['3.7.3', 'unknown'],
  ['3.7"} 1', 'unknown'],
  ['12345.1', 'unknown'],
])('%j is counted as %s', (text, counted) => {
  expect(clientVersionText(clientVersionFrom(text))).toBe(counted);
});

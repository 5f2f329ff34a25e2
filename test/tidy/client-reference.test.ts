// docs/reference/client.md is made from the sources.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { PAGE, referencePage } from '../../node/reference/page.ts';

const page = await referencePage();

test('the reference of the client is current: npm run generate', () => {
  expect(readFileSync(PAGE, 'utf8')).toBe(page);
});

test('it leaves out what is marked as internal', () => {
  expect(page).toContain('**commit**(`options?`)');
  expect(page).not.toMatch(/[`*](places|push|request|read|transport)[`*]|`Namespace`/);
});
